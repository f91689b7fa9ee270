//! Files that are an option of a question: lists of lemmas and of frequencies.

use crate::{Error, ErrorKind, Files, Input, Refused, Settings};

/// The text of a list in any format. Of a workbook, this is the first sheet.
pub fn read_list(input: Input) -> Result<String, Error> {
    let (name, sheet) = (input.name().to_owned(), questions::sheet_of_list(input.name()));
    let files = Files::new(vec![input], Settings::default()).with_sheet(sheet.map(str::to_owned));
    let texts = <[_; 1]>::try_from(files.read()?);
    texts.map(|[text]| text.value).map_err(|_| match files.take_refused().pop() {
        Some(Refused { message, hint, .. }) => {
            Error::new(ErrorKind::Invalid, format!("{name} cannot be read: {message}"), hint)
        }
        None => Error::new(ErrorKind::Invalid, format!("{name} is not a single list"), "name one file"),
    })
}
