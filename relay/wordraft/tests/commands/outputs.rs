//! No command destroys a file that it reads, or leaves its output among its inputs.

use crate::open::User;
use std::fs::{self, File};

const SURVEY: &str = "id,text\n1,the ferry was late\n";

fn user_with_a_survey() -> User {
    let user = User::new();
    fs::create_dir_all(user.home.path().join("letters/old")).unwrap();
    fs::write(user.home.path().join("letters/a.txt"), "the sea and the sky").unwrap();
    fs::write(user.home.path().join("letters/old/survey.csv"), SURVEY).unwrap();
    user
}

async fn run(user: &User, line: &str) -> (Option<i32>, String) {
    user.run(&line.split(' ').collect::<Vec<_>>()).await
}

#[tokio::test]
async fn an_export_replaces_no_file_that_its_command_reads() {
    let user = user_with_a_survey();
    let path = |name: &str| user.home.path().join(name);
    fs::hard_link(path("letters/old/survey.csv"), path("hard.csv")).unwrap();
    #[cfg(unix)]
    std::os::unix::fs::symlink("letters/old/survey.csv", path("soft.csv")).unwrap();

    let mut names = vec!["letters/old/survey.csv", "./letters/../letters/old/survey.csv", "hard.csv"];
    if cfg!(unix) {
        names.push("soft.csv");
    }
    let mut lines: Vec<String> = Vec::new();
    for name in names {
        lines.push(format!("words --local letters/old/survey.csv --output {name}"));
        lines.push(format!("words --local {name} --output letters/old/survey.csv"));
    }
    for command in [
        "count --local letters",
        "count letters",
        "ngrams --local letters/*/*.csv",
        "find sea letters",
        "compare letters/a.txt letters/old",
        "compare letters/a.txt --reference-list hard.csv",
        "count --local letters/a.txt --without hard.csv",
        "words --local letters/a.txt --lemmas hard.csv",
        "frequencies sea --words hard.csv",
    ] {
        lines.push(format!("{command} --output letters/old/survey.csv"));
    }

    for line in lines {
        let (code, said) = run(&user, &line).await;
        assert!(code == Some(2) && said.contains("--output would replace"), "{line}: {said}");
        assert_eq!(fs::read_to_string(path("letters/old/survey.csv")).unwrap(), SURVEY, "{line}");
    }
}

#[tokio::test]
async fn an_export_is_written_only_where_its_command_will_not_read_it() {
    let user = user_with_a_survey();
    fs::create_dir(user.home.path().join("letters/new")).unwrap();
    fs::write(user.home.path().join("letters/new/b.txt"), "a calm ride").unwrap();

    for (inputs, output, is_written) in [
        ("letters", "letters/words.csv", false),
        ("letters", "letters/../letters/old/words.xlsx", false),
        (".", "words.json", false),
        ("letters/*", "letters/words.csv", false),
        ("letters/*.txt", "letters/words.csv", true),
        ("letters/new", "letters/words.xlsx", true),
    ] {
        // The second run finds what the first has left.
        for _ in 0..2 {
            let (code, said) = run(&user, &format!("count --local {inputs} --output {output}")).await;
            assert_eq!(code, Some(if is_written { 0 } else { 2 }), "{inputs} {output}: {said}");
            assert_eq!(user.home.path().join(output).exists(), is_written, "{inputs} {output}");
        }
    }
}

#[tokio::test]
async fn a_redirection_to_an_input_is_refused() {
    let user = user_with_a_survey();
    let survey = user.home.path().join("letters/old/survey.csv");
    for input in ["letters/old/survey.csv", "letters", "-"] {
        let mut command = user.command(&["count", "--local", "--csv", input]);
        command
            .stdin(File::open(&survey).unwrap())
            .stdout(File::options().append(true).open(&survey).unwrap());
        let output = command.output().unwrap();

        let said = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(2) && said.contains("is redirected to"), "{input}: {said}");
        assert_eq!(fs::read_to_string(&survey).unwrap(), SURVEY);
    }

    let elsewhere = File::create(user.home.path().join("words.csv")).unwrap();
    assert!(
        user.command(&["count", "--local", "letters/a.txt"]).stdout(elsewhere).status().unwrap().success()
    );
}

#[tokio::test]
async fn nothing_is_exported_into_the_folder_of_a_project() {
    let user = user_with_a_survey();
    fs::remove_file(user.home.path().join("letters/old/survey.csv")).unwrap();
    let _project = user.start(&["open", "--no-browser", "--project", "letters"], "Ctrl-C").await;

    for command in [
        "words --room letters --output letters/old/words.csv",
        "count --local letters/a.txt --output letters/words.csv",
        "rooms download letters letters/all.zip",
    ] {
        let (code, said) = run(&user, command).await;
        assert!(code == Some(2) && said.contains("texts of the project"), "{command}: {said}");
    }
    assert_eq!(run(&user, "words --room letters --output words.csv").await.0, Some(0));

    if cfg!(target_os = "linux") {
        let path = user.home.path().join("letters/words.csv");
        let mut command = user.command(&["words", "--room", "letters", "--csv"]);
        let output = command.stdout(File::create(&path).unwrap()).output().unwrap();
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(2) && said.contains("texts of the project"), "{said}");
        assert_eq!(fs::read_to_string(path).unwrap(), "");
    }
}

#[tokio::test]
async fn an_export_replaces_no_file_from_which_the_room_has_texts() {
    let user = user_with_a_survey();
    let _room = user.start(&["open", "--no-browser", "letters/a.txt"], "Ctrl-C").await;
    let survey = "letters/old/survey.csv";

    for options in ["--column text", "--column text --rows --replace"] {
        assert_eq!(run(&user, &format!("documents add {survey} {options}")).await.0, Some(0));
        for command in ["words", "count --documents *", "compare --stored a.txt survey.csv"] {
            let (code, said) = run(&user, &format!("{command} --output {survey}")).await;
            assert!(code == Some(2) && said.contains("from which the room has texts"), "{command}: {said}");
            assert_eq!(fs::read_to_string(user.home.path().join(survey)).unwrap(), SURVEY);
        }
    }

    // An earlier export is no source.
    for _ in 0..2 {
        assert_eq!(run(&user, "words --output words.csv").await.0, Some(0));
    }
}
