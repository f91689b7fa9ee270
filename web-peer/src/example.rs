//! The format of `example.txt`, in which each text follows a line `=== Title | Author | Year`. The command line includes this
//! file too, for `wordraft sample --example`.

pub struct ExampleText<'a> {
    pub title: &'a str,
    pub author: &'a str,
    pub year: &'a str,
    pub text: &'a str,
}

pub fn parse(example: &str) -> impl Iterator<Item = ExampleText<'_>> {
    example.split("=== ").filter_map(|text| {
        let (head, text) = text.split_once('\n')?;
        let [title, author, year] = head.trim().split(" | ").collect::<Vec<_>>()[..] else { return None };
        Some(ExampleText { title, author, year, text: text.trim() })
    })
}
