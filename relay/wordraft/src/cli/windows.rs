//! The start of the program on Windows: its stack, its console, and double clicks.

use std::ffi::OsString;
use std::io::{IsTerminal as _, stdin};
use std::path::Path;
use std::process::ExitCode;
use windows_sys::Win32::System::Console::GetConsoleProcessList;

/// As on Linux and macOS. Windows gives the main thread only 1 MiB.
const STACK_BYTES: usize = 8 << 20;

/// Calls `run` with the arguments. A double click, or files dropped on the program, mean `wordraft open`. A dropped folder is a project,
/// and a double click returns to the last one.
pub fn start(mut arguments: Vec<OsString>, run: fn(Vec<OsString>) -> ExitCode) -> ExitCode {
    // The classic console prints escape sequences as text, unless it is asked not to.
    anstyle_query::windows::enable_ansi_colors();
    let has_only_files = arguments.iter().skip(1).all(|argument| Path::new(argument).is_absolute());
    let is_clicked = has_only_files && stdin().is_terminal() && is_alone_in_console();
    if is_clicked {
        if arguments.len() == 1 {
            arguments.extend(super::project::latest().map(OsString::from));
        }
        if matches!(&arguments[1..], [folder] if Path::new(folder).is_dir()) {
            arguments.insert(1, "--project".into());
        }
        arguments.insert(1, "open".into());
    }
    let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn(move || run(arguments));
    let code = thread.expect("a thread can be started").join().unwrap_or(ExitCode::from(101));
    if is_clicked && code != ExitCode::SUCCESS {
        // The window would close before anyone has read the error.
        print_message!("Press Enter to close this window.");
        let _closed = stdin().read_line(&mut String::new());
    }
    code
}

/// Explorer gives a program its own console, whereas a shell shares one with it.
#[expect(unsafe_code, reason = "the standard library has no wrapper for this call")]
fn is_alone_in_console() -> bool {
    let mut id = 0;
    // SAFETY: the pointer has room for one id, which is the length that we pass.
    unsafe { GetConsoleProcessList(&raw mut id, 1) == 1 }
}
