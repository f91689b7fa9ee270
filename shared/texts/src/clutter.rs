//! Recognises the files in a folder or archive that are not the user's texts.

use std::collections::BTreeSet;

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
/// Editors' backups, temporary files, shortcuts, and the origins of downloads.
const SYSTEM_ENDINGS: [&str; 8] = ["~", ".asd", ".wbk", ".tmp", ".lnk", ".url", ".webloc", "zone.identifier"];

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
        || SYSTEM_ENDINGS.iter().any(|ending| name.ends_with(ending))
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
    let parts: Vec<T> = files.extract_if(.., |file| pages.is_part(path(file))).collect();
    let first = path(parts.first()?);
    Some(match parts.len() - 1 {
        0 => format!("{first} was skipped: it is part of a saved web page"),
        others => format!("{first} and {others} more were skipped: they are parts of saved web pages"),
    })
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

    #[test]
    fn a_deep_path_is_scanned_once() {
        let (mut pages, folders) = (SavedPages::default(), "a/".repeat(200_000));
        pages.add(&format!("{folders}b.html"));
        assert!(pages.is_part(&format!("{folders}b_files/c")));
    }
}
