//! The examples of the help and of the manual page. A test runs them in this order.

/// What it does, and the command line.
pub type Example = (&'static str, &'static str);

/// The examples of `wordraft help`.
pub const FIRST_STEPS: [Example; 4] = [
    ("Write thirty example texts to a folder", "wordraft sample --example texts"),
    ("Count their words, without a cluster", "wordraft count --local texts"),
    (
        "Explore them in a browser, with fields from their file names",
        "wordraft open --project texts --fields 'year author *'",
    ),
    ("Start a cluster, and print its link", "wordraft relay --nodes 3"),
];

const OTHERS: &[Example] = &[
    (
        "Store texts, with fields from their file names",
        "wordraft documents add --fields 'year author *' texts",
    ),
    ("Count on the cluster, and hide common words", "wordraft count --top 20 --stop-words english texts"),
    ("Save the word list for Excel", "wordraft count --local --output words.xlsx texts"),
    ("See the columns and first records of a table", "wordraft preview words.xlsx"),
    ("Count pairs of words", "wordraft ngrams --length 2 --local texts"),
    ("List the stored words that begin with sea", "wordraft words --prefix sea --order word"),
    ("Follow three words through the years", "wordraft frequencies sail steam herring --by year"),
    (
        "Print some of the files' words as CSV",
        "wordraft words --csv --local texts --fields 'year author *' --documents 'year<1900'",
    ),
    ("List the most frequent words of each author", "wordraft words --by author --stop-words english"),
    ("Find the typical phrases of every author", "wordraft keywords --by author --length 2"),
    (
        "Print the texts that mention a word, with their fields",
        "wordraft documents export --mentioning 'drifter*'",
    ),
    ("Group the forms of each word", "wordraft words --forms english"),
    (
        "Compare authors over time, with a named row",
        "wordraft trend 'fish = herring|cod' --by year --group author",
    ),
    ("Divide each text into three parts", "wordraft parts --parts 3"),
    ("Read a text, with a word marked", "wordraft passage --mark light --documents year=1870"),
    ("Show the share of each author's texts that mention a word", "wordraft mentions steam --by author"),
    ("Find the words that rise, fall or peak over the years", "wordraft changes --by year"),
    ("Find the keywords of every author", "wordraft keywords --by author"),
    ("Search files, without a cluster", "wordraft find light --local texts"),
    (
        "Search one author's stored texts, with a wildcard",
        "wordraft find 'the * light' --documents author=Flett",
    ),
    ("Show the words within three words of light", "wordraft collocates light --left 3 --right 3"),
    ("Show which authors use a word", "wordraft dispersion herring --by author"),
    ("Compare the vocabulary of files", "wordraft variety --window 100 --local texts"),
    ("Find the keywords of one author", "wordraft compare --stored author=Flett"),
    ("List the texts before 1900", "wordraft documents ls 'year<1900'"),
    ("Set a field of one author's texts", "wordraft documents describe author=Flett --field job=keeper"),
    ("List the texts that a project has removed", "wordraft trash ls"),
    ("Erase them after a week, instead of a month", "wordraft trash keep 7"),
    ("Count l'école as école everywhere in the room", "wordraft word-rules words,elision"),
    ("List counts with their ids", "wordraft jobs ls"),
    ("Create a room that the relay keeps, and print its link", "wordraft rooms create 'Class 7b'"),
    ("Print a code by which people join it", "wordraft rooms code 'Class 7b'"),
    ("Save its texts and their fields", "wordraft rooms download 'Class 7b' essays.zip"),
    ("Set the key colour to red", "wordraft kv put colour red"),
    ("Print its value", "wordraft kv get colour"),
    ("Take a lock for 30 seconds, if it is free", "wordraft kv cas lock absent me --ttl 30s"),
    (
        "Run a command on one machine at a time",
        "wordraft lock nightly -- /bin/sh -c 'echo $WORDRAFT_LOCK_TOKEN'",
    ),
    ("Start a cluster that other machines can join", "wordraft relay --listen 0.0.0.0:3000 --nodes 1"),
    ("Join it from another machine", "WORDRAFT_RELAY='http://HOST:3000/r/lobby#SECRET' wordraft node"),
    ("Print a view-only link that expires in a week", "wordraft link --watch --until 7d"),
    ("Check the cluster from a script", "wordraft status --json"),
    ("Wait until this machine may be restarted", "wordraft safe-to stop --wait"),
    ("Check whether another machine's disk may be replaced", "wordraft safe-to wipe 10.0.0.6:3000"),
    ("Back up a running cluster", "wordraft backup monday.backup"),
    ("Check the backup", "wordraft backup check monday.backup"),
    ("Restore it into a new folder", "wordraft restore monday.backup --data restored"),
];

/// The examples of a command, such as `wordraft kv`, and of its subcommands.
pub fn of(command: &str) -> Vec<Example> {
    let start = format!("{command} ");
    let all = FIRST_STEPS.iter().chain(OTHERS).copied();
    all.filter(|(_, line)| format!("{line} ").contains(&start)).collect()
}
