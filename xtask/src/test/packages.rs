//! Installs the built packages in empty folders, and tests them there.

use super::Run;
use crate::packages::{self, Wheel};
use crate::workspace::{Workspace, check, output_of};
use crate::{licences, test_tools};
use anyhow::ensure;
use std::process::Command;

pub const TSC: [&str; 6] = ["--strict", "--noEmit", "--module", "nodenext", "--target", "es2022"];

/// For the relays that the packages' tests start, as in `relay/testkit`.
const SLOW_FAILURE_DETECTION: [(&str, &str); 1] = [("WORDRAFT_TIMEOUT_SCALE", "4")];

pub fn test(run: &mut Run) -> anyhow::Result<()> {
    // The packages are tested against the program.
    let programs = run.programs()?;
    let Run { workspace, tally, .. } = run;
    tally.check("Packaged crates", "they must compile by themselves", || crates(workspace));
    tally.check("Program's licences", "each dependency must have one", || {
        licences::write(workspace, &licences::PROGRAM, &workspace.emptied("package-tests/program")?)
    });
    tally.check("npm package", "in Node and in Chromium, and its types", || javascript(workspace));
    // One of these tests compares all interfaces, so it needs the npm package.
    tally.check("Python package", "the wheel, its docstrings and the notebook", || python(workspace));
    let installed = workspace.target().join("package-tests");
    let with_packages = |mut test: Command| {
        test.env("PYTHON", test_tools::python_tool(workspace, "python"))
            .env("PYTHONPATH", installed.join("python"));
        test.env("PYTHON_CLIENT", workspace.root().join("bindings/python/tests/fault_client.py"));
        test.env("JAVASCRIPT_CLIENT", installed.join("javascript/fault-client.js"));
        test
    };
    let tests: Vec<_> = programs.ignored(workspace, Some("packages")).map(with_packages).collect();
    tally.tests("Faults", "the command line and both packages behave alike", tests);
    Ok(())
}

/// Compiles the crates from their archives, where paths to other packages no longer work.
fn crates(workspace: &Workspace) -> anyhow::Result<()> {
    packages::crates(workspace)?;
    let folder = workspace.emptied("package-tests/crates")?;
    let mut manifest =
        "[workspace]\nresolver = \"3\"\nmembers = [\"wordraft-*\"]\n[patch.crates-io]\n".to_owned();
    for name in packages::published() {
        std::fs::create_dir(folder.join(name))?;
        let mut tar = workspace.command("tar");
        // The archives' fixed timestamps would make cargo overlook changes.
        tar.args(["--extract", "--touch", "--strip-components=1", "--file"]);
        check(tar.arg(packages::crate_file(workspace, name)).current_dir(folder.join(name)))?;
        ensure!(folder.join(name).join("README.md").is_file(), "the crate {name} has no README.md");
        licences::check_own(workspace, &folder.join(name))?;
        manifest += &format!("{name} = {{ path = \"{name}\" }}\n");
    }
    // With the same settings as the workspace, checked dependencies are reused.
    let ours = std::fs::read_to_string(workspace.root().join("Cargo.toml"))?;
    manifest += ours.find("\n[profile.").map_or("", |start| &ours[start..]);
    std::fs::write(folder.join("Cargo.toml"), manifest)?;
    std::fs::copy(workspace.root().join("Cargo.lock"), folder.join("Cargo.lock"))?;
    let cargo_check = |selection: &[&str]| {
        let mut cargo = workspace.cargo(&["check", "--quiet", "--offline", "--target-dir"]);
        check(cargo.arg(workspace.target()).args(selection).current_dir(&folder))
    };
    cargo_check(&["--workspace"])?;
    cargo_check(&["--package", "wordraft-texts", "--no-default-features"])
}

fn python(workspace: &Workspace) -> anyhow::Result<()> {
    let installed = workspace.emptied("package-tests/python")?;
    Wheel::ForTests.build(workspace)?;
    Wheel::ForTests.install(workspace, &installed)?;
    licences::check_package(
        workspace,
        &installed.join(concat!("wordraft-", env!("CARGO_PKG_VERSION"), ".dist-info/licenses")),
    )?;
    let tool = |name| {
        let mut command = workspace.command(test_tools::python_tool(workspace, name));
        command.env("WORDRAFT", workspace.program()).envs(SLOW_FAILURE_DETECTION);
        command.env(
            "JAVASCRIPT_ANSWERS",
            workspace.target().join("package-tests/javascript/answer-requests.js"),
        );
        command.env("PYTHONPATH", &installed).env("PYTHONDONTWRITEBYTECODE", "1");
        command
    };
    // -S hides the test tools, so that the package cannot depend on them unnoticed.
    check(tool("python").args(["-S", "-c", "import wordraft; assert wordraft.count({'a': 'sea'})"]))?;
    check(tool("pytest").args(["--quiet", "-p", "no:cacheprovider", "bindings/python/tests"]))
}

fn javascript(workspace: &Workspace) -> anyhow::Result<()> {
    let chromium = test_tools::chromium(workspace)?;
    let major = output_of(workspace.command("node").args(["--print", "parseInt(process.versions.node)"]));
    ensure!(
        major.and_then(|major| major.parse().ok()) >= Some(26),
        "these tests need Node 26 or later on PATH"
    );
    packages::npm(workspace)?;
    let folder = workspace.emptied("package-tests/javascript")?;
    let there = |program| {
        let mut command = workspace.command(program);
        command.envs(SLOW_FAILURE_DETECTION);
        command.current_dir(&folder).env("WORDRAFT", workspace.program()).env("CHROMIUM", &chromium.browser);
        command
    };
    check(there("cp".into()).arg("-R").arg(workspace.root().join("bindings/javascript/tests/.")).arg("."))?;
    let install = ["install", "--silent", "--offline", "--no-save", "--no-audit", "--no-fund"];
    check(there("npm".into()).args(install).arg(packages::npm_file(workspace)))?;
    licences::check_package(workspace, &folder.join("node_modules/wordraft"))?;
    check(there("node".into()).args(["--test", "--test-reporter=spec"]))?;
    let mut tsc = there(test_tools::javascript_tool(workspace, "tsc"));
    check(tsc.args(TSC).arg("types.ts"))
}
