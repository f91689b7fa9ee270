//! Recognises the files in a folder or archive that are not the user's texts.

mod data_sets;
mod submissions;

pub use data_sets::{DELTA_HINT, delta_table, partition_fields};

use data_sets::DataSets;
use std::collections::BTreeSet;
use submissions::Submissions;

/// Files and folders that operating systems create, in lower case. Hidden ones start with a dot.
const SYSTEM_NAMES: [&str; 12] = [
    "$recycle.bin",
    "@eadir",
    "__macosx",
    "autorun.inf",
    "desktop.ini",
    "ehthumbs.db",
    "found.000",
    "icon\r",
    "lost+found",
    "recycler",
    "system volume information",
    "thumbs.db",
];
const SYSTEM_ENDINGS: [&[&str]; 4] = [
    // Editors' backups and temporary files.
    &["~", ".asd", ".wbk", ".xlk", ".tmp", ".bak", ".orig", ".rej", ".swp", ".crswap"],
    // Downloads that have not finished, and where one came from.
    &[".crdownload", ".part", ".partial", ".download", ".opdownload", "zone.identifier"],
    // Shortcuts.
    &[".lnk", ".url", ".webloc"],
    // Google Drive's links to documents that exist only online.
    &[".gdoc", ".gsheet", ".gslides", ".gform", ".gdraw"],
];

const PAGE_ENDINGS: [&str; 3] = [".html", ".htm", ".xhtml"];
/// The endings that browsers append to a page's name for the folder of its parts, in their user's language.
const FOLDER_ENDINGS: [&str; 20] = [
    "files",
    "archivos",
    "arquivos",
    "bestanden",
    "bylos",
    "dateien",
    "datoteke",
    "dosyalar",
    "elemei",
    "failid",
    "fails",
    "fajlovi",
    "ficheiros",
    "fichiers",
    "file",
    "filer",
    "fitxers",
    "pliki",
    "soubory",
    "tiedostot",
];

/// Whether a system or an open program has left this file, such as `Thumbs.db` or Word's `~$letter.docx`. `name` has no folders.
pub fn is_system_file(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    name.starts_with("~$")
        || name.starts_with('#') && name.ends_with('#')
        || SYSTEM_NAMES.contains(&name.as_str())
        || SYSTEM_ENDINGS.iter().copied().flatten().any(|ending| name.ends_with(ending))
}

/// The web pages in a folder. A browser saves `Bread.html` with a folder `Bread_files` of scripts, styles and advertisements.
#[derive(Debug, Default)]
pub struct SavedPages {
    /// Their paths without the extension.
    stems: BTreeSet<String>,
}

impl SavedPages {
    /// Notes the path of a file, which may be a page.
    pub fn add(&mut self, path: &str) {
        let path = path.to_ascii_lowercase();
        self.stems
            .extend(PAGE_ENDINGS.iter().find_map(|ending| path.strip_suffix(ending)).map(str::to_owned));
    }

    /// Whether a file is in the folder of a page, or is a script or style sheet among pages.
    pub fn is_part(&self, path: &str) -> bool {
        if self.stems.is_empty() {
            return false;
        }
        let path = path.to_ascii_lowercase();
        let mut end = 0;
        let mut folders = path.split_inclusive(['/', '\\']).filter_map(|folder| {
            end += folder.len();
            let (_, ending) = folder.strip_suffix(['/', '\\'])?.rsplit_once(['_', '-', '.', ' '])?;
            Some((&path[..end - ending.len() - 2], ending))
        });
        path.ends_with(".css")
            || path.ends_with(".js")
            || folders.any(|(stem, ending)| FOLDER_ENDINGS.contains(&ending) && self.stems.contains(stem))
    }
}

/// Removes the parts of saved web pages from `files`. Returns a note for the user if there were any.
pub fn remove_page_parts<T>(files: &mut Vec<T>, path: fn(&T) -> &str) -> Option<String> {
    let mut pages = SavedPages::default();
    files.iter().for_each(|file| pages.add(path(file)));
    let is_part = files.iter().map(|file| pages.is_part(path(file))).collect();
    remove(files, path, is_part, ["it is part of a saved web page", "they are parts of saved web pages"])
}

/// Removes all that is no text from the `files` of a folder: the parts of saved web pages, the metadata and caches of data sets, and the
/// receipts of learning platforms. Returns notes for the user.
///
/// Paths have `/` between folders. `read` returns the content of a small file, if it can.
pub fn remove_clutter<T>(
    files: &mut Vec<T>,
    path: fn(&T) -> &str,
    read: &mut dyn FnMut(&str) -> Option<Vec<u8>>,
) -> Vec<String> {
    let mut notes = Vec::from_iter(remove_page_parts(files, path));

    let paths: Vec<&str> = files.iter().map(path).collect();
    let sets = DataSets::of(&paths, read);
    let is_metadata = paths.iter().map(|path| sets.has_as_metadata(path)).collect();
    notes.extend(remove(
        files,
        path,
        is_metadata,
        ["it is a data set's metadata or cache", "they are a data set's metadata or caches"],
    ));

    let paths: Vec<&str> = files.iter().map(path).collect();
    let submissions = Submissions::of(&paths);
    let is_receipt = paths.iter().map(|path| submissions.has_as_receipt(path, read)).collect();
    notes.extend(remove(
        files,
        path,
        is_receipt,
        ["it is a learning platform's receipt", "they are a learning platform's receipts"],
    ));
    notes
}

/// Whether a path alone shows that a file is a data set's metadata or cache.
pub(crate) fn is_marker(path: &str) -> bool {
    data_sets::is_marker(split(path).1)
}

/// `is_removed` has a value for each file. The reason is given for one file and for several.
fn remove<T>(
    files: &mut Vec<T>,
    path: fn(&T) -> &str,
    is_removed: Vec<bool>,
    [one, several]: [&str; 2],
) -> Option<String> {
    let mut is_removed = is_removed.into_iter();
    let removed: Vec<T> = files.extract_if(.., |_| is_removed.next() == Some(true)).collect();
    let first = path(removed.first()?);
    Some(match removed.len() - 1 {
        0 => format!("{first} was skipped: {one}"),
        others => format!("{first} and {others} more were skipped: {several}"),
    })
}

/// The folder, with its slash, and the name.
fn split(path: &str) -> (&str, &str) {
    path.split_at(path.rfind('/').map_or(0, |at| at + 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn system_and_editor_files_are_recognised() {
        for name in [
            "Thumbs.db",
            "desktop.ini",
            "~$letter.docx",
            "~WRL0001.tmp",
            "notes.txt~",
            "#notes.txt#",
            "$RECYCLE.BIN",
            "essay.txt.bak",
            "report.txt.crdownload",
            "Interview.gdoc",
        ] {
            assert!(is_system_file(name), "{name}");
        }
        for name in ["letter.docx", "~1900 diary.txt", "#1 hit.txt", "desktop.txt"] {
            assert!(!is_system_file(name), "{name}");
        }
    }

    #[test]
    fn only_the_folder_of_a_page_is_part_of_it() {
        let mut pages = SavedPages::default();
        assert!(!pages.is_part("code/main.js"));
        ["web/Bread.HTML", "web/Brot und Salz.htm", "web/case.txt"].iter().for_each(|path| pages.add(path));
        for path in ["web/Bread_files/frame.html", "web/Brot und Salz-Dateien/a/b.txt", "web/site.css"] {
            assert!(pages.is_part(path), "{path}");
        }
        for path in
            ["web/Bread.HTML", "web/Bread_recipes/rye.txt", "web/case_files/one.txt", "Bread_files/a.txt"]
        {
            assert!(!pages.is_part(path), "{path}");
        }
    }

    fn kept(paths: &[&'static str]) -> Vec<&'static str> {
        let mut paths = paths.to_vec();
        let state = br#"{"_data_files": [{"filename": "data-00000-of-00001.arrow"}]}"#;
        let before = paths.len();
        let notes = remove_clutter(&mut paths, |path| path, &mut |path| {
            (path == "set/train/state.json").then(|| state.to_vec())
        });
        assert_eq!(notes.is_empty(), paths.len() == before);
        paths
    }

    #[test]
    fn a_data_set_has_only_the_files_that_its_writer_would_read() {
        let data = "set/train/data-00000-of-00001.arrow";
        let others = [
            "set/dataset_dict.json",
            "set/train/state.json",
            "set/train/dataset_info.json",
            "set/train/data-00001-of-00002.arrow",
        ];
        assert_eq!(kept(&[&[data, "set/train/cache-1f.arrow"], &others[..]].concat()), [data]);
        assert_eq!(kept(&["a-train.arrow", "cache-1f.arrow", "dataset_info.json"]), ["a-train.arrow"]);
        assert_eq!(
            kept(&["README.md", "data/train-00000-of-00001.parquet"]),
            ["data/train-00000-of-00001.parquet"]
        );
        assert_eq!(
            kept(&["t/_SUCCESS", "t/_temporary/0/a.parquet", "t/_y=1/a.parquet"]),
            ["t/_y=1/a.parquet"]
        );

        let essays = ["README.md", "_draft.txt", "part-1.txt", "state.json", "tables/a.parquet"];
        assert_eq!(kept(&essays), essays);
    }

    #[test]
    fn a_delta_lake_table_is_refused_by_name() {
        assert_eq!(delta_table("data/posts/_delta_log/0.json"), Some("data/posts"));
        assert_eq!(delta_table("data/my_delta_log/0.json"), None);

        let zip = crate::testing::zip_of(&[("t/part-00000.csv", "text\nold"), ("t/_delta_log/0.json", "{}")]);
        let refusal = crate::testing::collect("t.zip", &zip, Default::default()).err().unwrap();
        assert!(refusal.to_string().contains("Delta Lake"), "{refusal}");
    }

    #[test]
    fn folders_with_a_key_and_a_value_are_fields() {
        let fields = partition_fields(
            "a=1/letters/year=1851/note=__HIVE_DEFAULT_PARTITION__/town=St%20Ives/b=2.parquet",
        );
        assert_eq!(
            fields,
            [("year", "1851"), ("town", "St Ives")].map(|(key, value)| (key.to_owned(), value.to_owned()))
        );
    }

    #[test]
    fn a_receipt_is_skipped_unless_it_has_the_essay() {
        let essay = "Essay_mholt_attempt_2026-04-03-09-12-00_ferries.docx";
        let typed = "Essay_jreed_attempt_2026-04-03-09-15-00.txt";
        assert_eq!(kept(&["Essay_mholt_attempt_2026-04-03-09-12-00.txt", essay, typed]), [essay, typed]);
        assert_eq!(
            kept(&["index.html", "12345-67890 - Mira Holt/a.docx"]),
            ["12345-67890 - Mira Holt/a.docx"]
        );

        let receipt = "Name: Jon Reed\r\nDate Submitted: today\r\n\r\nSubmission Field:\r\n<p>Piers rot.</p>\r\n\r\nComments:\r\nNone.";
        let read = crate::testing::collect(typed, receipt.as_bytes(), Default::default()).unwrap();
        assert_eq!((read.all().trim(), &read.remarks[..]), ("Piers rot.", &[crate::Remark::Receipt][..]));
    }

    #[test]
    fn a_deep_path_is_scanned_once() {
        let (mut pages, folders) = (SavedPages::default(), "a/".repeat(200_000));
        pages.add(&format!("{folders}b.html"));
        assert!(pages.is_part(&format!("{folders}b_files/c")));
    }
}
