//! The label of a table names its file, its sheet and the column of its texts.

mod migrate;

use base::limits;
use base::paths::are_alike;
use std::fmt;

const SHEET: &str = ", sheet ";
const COLUMN: &str = ", column ";

/// Says where the texts of a table were read. Users see it as `survey.xlsx, sheet May, column answer`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Label {
    pub file: String,
    /// Set if the user has chosen a sheet.
    pub sheet: Option<String>,
    /// The header in lower case, or the column's number. Release 0.3.0 recorded none.
    pub column: Option<String>,
    /// Tells the tables of one archive apart. The first has none, and the second has 2.
    pub number: Option<usize>,
}

impl Label {
    /// Labels the texts that are read from this column.
    pub fn new(file: &str, sheet: Option<&str>, column: &str) -> Label {
        let tidy = |name: &str| fitting_end(&name.replace(char::is_control, " ")).to_owned();
        let column = Some(tidy(&column.trim().to_lowercase()));
        Label { file: tidy(file), sheet: sheet.map(tidy), column, number: None }
    }

    /// The label of the table that follows this many others with this label.
    pub fn after(&self, earlier: usize) -> Label {
        Label { number: (earlier > 0).then_some(earlier + 1), ..self.clone() }
    }

    /// The beginning of its sentence, which names the file and the sheet.
    pub fn title(&self) -> String {
        match &self.sheet {
            Some(sheet) => format!("{}{SHEET}{sheet}", self.file),
            None => self.file.clone(),
        }
    }

    /// The rest of its sentence, which names the column.
    pub fn subtitle(&self) -> String {
        match (&self.column, self.number) {
            (Some(column), Some(number)) => format!("{COLUMN}{column} ({number})"),
            (Some(column), None) => format!("{COLUMN}{column}"),
            (None, _) => String::new(),
        }
    }

    pub fn has_same_sheet(&self, other: &Label) -> bool {
        self.sheet == other.sheet || self.reads_like(other)
    }

    /// Whether two labels may mean the same table. Leading folders are optional, and a column can also be chosen by its number.
    pub fn may_be_one_table(&self, other: &Label) -> bool {
        let (Some(column), Some(other_column)) = (&self.column, &other.column) else {
            return self.reads_like(other);
        };

        let is_number = |column: &str| column.parse::<usize>().is_ok();
        let may_be_one_column = column == other_column || is_number(column) != is_number(other_column);
        let has_same_place =
            are_alike(&self.file, &other.file) && self.sheet == other.sheet && self.number == other.number;
        has_same_place && may_be_one_column || self.reads_like(other)
    }

    fn sentence(&self) -> String {
        self.title() + &self.subtitle()
    }
}

/// A condition compares the sentence like the value of a field, so a long one loses its beginning.
impl fmt::Display for Label {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(fitting_end(&self.sentence()))
    }
}

fn fitting_end(text: &str) -> &str {
    let excess = text.len().saturating_sub(limits::FIELD_VALUE_BYTES_MAX);
    &text[text.ceil_char_boundary(excess)..]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_table_of_an_archive_has_its_own_label() {
        let label = Label::new("a.zip", Some("May"), " Text ");
        let [first, second] = [0, 1].map(|earlier| label.after(earlier));
        assert_eq!(first.to_string(), "a.zip, sheet May, column text");
        assert_eq!(second.to_string(), "a.zip, sheet May, column text (2)");
        assert!(!first.may_be_one_table(&second));
    }

    #[test]
    fn folders_and_a_column_by_number_make_no_other_table() {
        let label = Label::new("a.csv", None, "text");
        assert!(label.may_be_one_table(&Label::new("in/a.csv", None, "2")));
        assert!(!label.may_be_one_table(&Label::new("a.csv", None, "title")));
        assert!(!label.may_be_one_table(&Label::new("b.csv", None, "text")));
    }

    #[test]
    fn a_name_may_contain_the_words_of_the_sentence() {
        let label = Label::new("costs, sheet 1.csv", None, "left, column two");
        assert!(label.has_same_sheet(&Label::new("costs, sheet 2.csv", None, "text")));
        assert!(label.may_be_one_table(&Label::new("costs, sheet 1.csv", None, "3")));
    }
}
