//! A list of frequencies or lemmas as rows of cells. The table reader finds its dialect.

/// The rows that decide what the columns are.
const SAMPLED_ROWS: usize = 200;
/// Titles above the header or the first word.
const TITLE_ROWS_MAX: usize = 5;

pub type Row = Vec<String>;

pub struct ListTable {
    text: String,
    /// Splits the lines of a list that is not a table, such as that of `uniq -c`.
    separator: Option<fn(char) -> bool>,
    /// The first rows.
    pub sample: Vec<Row>,
}

impl ListTable {
    /// `lines` has no comments. `separator` is used if most rows would have one cell.
    pub fn new<'a>(lines: impl Iterator<Item = &'a str>, separator: fn(char) -> bool) -> ListTable {
        let text = lines.flat_map(|line| [line, "\n"]).collect();
        let mut table = ListTable { text, separator: None, sample: Vec::new() };
        table.sample = table.rows().take(SAMPLED_ROWS).collect();

        if 2 * table.sample.iter().filter(|row| row.len() > 1).count() <= table.sample.len() {
            table.separator = Some(separator);
            table.sample = table.rows().take(SAMPLED_ROWS).collect();
        }
        table
    }

    /// Each row, without the empty cells at its end.
    pub fn rows(&self) -> impl Iterator<Item = Row> {
        let rows: Box<dyn Iterator<Item = Row>> = match self.separator {
            None => Box::new(texts::each_row(&self.text)),
            Some(separator) => Box::new(self.text.lines().map(move |line| {
                let cells = line.split(separator).map(|cell| cell.trim().trim_matches('"'));
                cells.filter(|cell| !cell.is_empty()).map(str::to_owned).collect()
            })),
        };
        rows.map(|mut row| {
            while row.pop_if(|cell| cell.is_empty()).is_some() {}
            row
        })
    }

    /// The index of the first row for which this holds, unless too many titles would precede it.
    pub fn find_row(&self, is_it: impl Fn(&Row) -> bool) -> Option<usize> {
        self.sample.iter().take(TITLE_ROWS_MAX + 1).position(is_it)
    }
}

/// The lines that have a letter or a digit, without Excel's declaration of the separator.
pub fn lines(list: &str) -> impl Iterator<Item = &str> {
    let lines = list.split(['\n', '\r']).map(|line| line.trim_start_matches('\u{FEFF}'));
    lines.filter(|line| {
        line.contains(char::is_alphanumeric) && !line.trim_start_matches('"').starts_with("sep=")
    })
}

/// The column whose header comes first among `names`. Only letters count, so `Freq.` is `freq`.
pub fn column_named(header: &[String], names: &str) -> Option<usize> {
    let letters =
        |cell: &str| cell.to_lowercase().replace(|sign: char| !sign.is_alphabetic() && sign != '%', "");
    names.split(' ').find_map(|name| header.iter().position(|cell| letters(cell) == name))
}

/// How a message refers to a column.
pub fn column_label(header: &[String], column: usize) -> String {
    match header.get(column).filter(|name| !name.is_empty()) {
        Some(name) => format!("the column “{name:.40}”"),
        None => format!("column {}", column + 1),
    }
}

pub fn column(rows: &[Row], at: usize) -> impl Iterator<Item = &str> {
    rows.iter().filter_map(move |row| row.get(at)).map(String::as_str)
}
