//! Collocates: the words that occur near a word or phrase, with measures that compare that with their overall frequencies.

use crate::report::{Block, counted, row};
use crate::{
    Answer, Corpus, Error, ErrorKind, Options, Paging, Question, Syntax, check_range, question_mark_hint,
};
use base::limits;
use corpus::Pace;
use corpus::tasks::Windows;
use measures::{Association, Collocation};
use search::Span;
use search::collation::compare_words;
use serde::{Deserialize, Serialize};
use tables::Sheet;
use words::{Mode, ReportWord, as_counted};

/// Find words that occur near another more often than by chance (collocates)
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args, utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
pub struct Collocates {
    /// Word or phrase, with wildcards as for `find`
    #[cfg_attr(feature = "describe", param(max_length = 512, example = "sea"))]
    pub word: String,
    /// Number of words to the left
    #[cfg_attr(feature = "describe", arg(long, value_name = "N", default_value_t = span()))]
    #[cfg_attr(feature = "describe", param(maximum = 50, default = span))]
    #[serde(default = "span")]
    pub left: usize,
    /// Number of words to the right
    #[cfg_attr(feature = "describe", arg(long, value_name = "N", default_value_t = span()))]
    #[cfg_attr(feature = "describe", param(maximum = 50, default = span))]
    #[serde(default = "span")]
    pub right: usize,
    /// Minimum number of times that a word occurs there
    #[cfg_attr(feature = "describe", arg(long, value_name = "N", default_value_t = min()), param(default = min))]
    #[serde(default = "min")]
    pub min: u64,
    /// The measure to sort by
    #[cfg_attr(
        feature = "describe",
        arg(long, visible_alias = "order", value_enum, default_value_t),
        param(inline)
    )]
    #[serde(default)]
    pub sort: CollocateSort,
    /// Show only this word, with its formulas
    #[cfg_attr(feature = "describe", arg(long, value_name = "WORD", conflicts_with_all = ["stop_words", "without", "output", "csv"]))]
    pub explain: Option<String>,
}

impl Default for Collocates {
    fn default() -> Collocates {
        Collocates {
            word: String::new(),
            left: span(),
            right: span(),
            min: min(),
            sort: CollocateSort::default(),
            explain: None,
        }
    }
}

fn span() -> usize {
    5
}

fn min() -> u64 {
    3
}

/// Exclusivity (`log_dice`), surprise (`mi`), evidence (`g2`) or frequency (`together`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::ValueEnum, utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum CollocateSort {
    /// Exclusivity
    #[default]
    #[cfg_attr(feature = "describe", value(name = "log_dice"))]
    LogDice,
    /// Surprise
    Mi,
    /// Evidence
    G2,
    /// Frequency
    Together,
}

/// The collocates of a word or phrase.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct CollocateList {
    /// The word or phrase that was searched for.
    pub word: String,
    /// The word rules.
    pub mode: Mode,
    /// The number of words to the left and to the right of a hit.
    pub window: [usize; 2],
    /// The number of hits.
    pub hits: u64,
    /// The number of words in the texts.
    pub total: u64,
    /// The strongest first.
    pub collocates: Vec<CollocateView>,
}

/// One collocate.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct CollocateView {
    /// The word, as it is counted.
    pub word: String,
    /// Its bytes, if they are not UTF-8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hex: Option<String>,
    /// Its frequency in the windows.
    pub together: u64,
    /// Its frequency to the left of the hits.
    pub left: u64,
    /// Its frequency to the right of the hits.
    pub right: u64,
    /// Its frequency in the texts.
    pub count: u64,
    /// Rychlý's logDice: 14 means always together.
    pub log_dice: f64,
    /// Mutual information.
    pub mi: f64,
    /// Log-likelihood.
    pub g2: f64,
    /// The t-score.
    pub t: f64,
    /// How the figures were computed.
    pub formulas: Vec<String>,
}

impl Question for Collocates {
    type Answer = CollocateList;
    const NAME: &str = "collocates";
    const OPERATION: &str = "show_collocates";
    const ANALYSIS: &[&str] = &["forms", "lemmas", "regex"];
    const QUOTES_TEXTS: bool = true;
    const HIDES_WORDS: bool = true;
    const PAGING: Option<Paging> = Some(Paging {
        rows: "words",
        shown: 20,
        max: limits::WORDS_PAGE_MAX,
        page: limits::LINES_PAGE_DEFAULT,
        page_max: limits::WORDS_PAGE_MAX,
        cursor: None,
    });

    fn patterns(&self, _: &Syntax) -> Vec<&str> {
        vec![&self.word]
    }

    fn check_with(&self, syntax: &Syntax) -> Result<(), Error> {
        syntax.query(&self.word)?;
        check_range("left", self.left, 0..=limits::WINDOW_WORDS_MAX)?;
        check_range("right", self.right, 0..=limits::WINDOW_WORDS_MAX)
    }

    fn answer(&self, corpus: &Corpus<'_>, options: &Options) -> Result<CollocateList, Error> {
        let mode = corpus.mode();
        let syntax = options.syntax(corpus);
        corpus.will_count();
        let span = Span { left: self.left, right: self.right };
        let found = corpus.run(&Windows::new(corpus, syntax.pattern(&self.word)?, span))?;
        if corpus.limits_memory() && found.are_too_many() {
            let message = format!("it has more than {} different collocates", limits::COLLOCATES_MAX);
            return Err(
                ErrorKind::TooLarge.error(message, "search for a rarer word, or use a smaller window")
            );
        }

        let search::Collocates { hits, in_windows, .. } = found;
        let shown = self.shown(corpus, options, found.into_words())?;
        let (total, counts) = match &syntax.groups {
            Some(groups) => {
                (groups.table().totals().total, shown.iter().map(|(word, _)| groups.count(word)).collect())
            }
            None => corpus.frequencies(&shown.iter().map(|(word, _)| &word[..]).collect::<Vec<_>>())?,
        };

        let mut words = Vec::new();
        for ((word, [left, right]), count) in shown.into_iter().zip(counts) {
            let together = left + right;
            // Half of a word hyphenated at a line end is in no count.
            let other = if count > 0 { count } else { together };
            words.push((
                word,
                left,
                Collocation { together, word: hits, other, words: total, in_windows: Some(in_windows) },
            ));
        }

        let mut ranked: Vec<_> =
            words.iter().map(|word| (self.score(&word.2).unwrap_or_default(), word)).collect();
        ranked.sort_by(|(a, one), (b, other)| b.total_cmp(a).then_with(|| compare_words(&one.0, &other.0)));
        let collocates =
            ranked.iter().take(options.limit).map(|(_, word)| CollocateView::new(word)).collect();
        let window = [self.left, self.right];
        Ok(CollocateList { word: self.word.clone(), mode, window, hits, total, collocates })
    }

    fn warning(&self, list: &CollocateList) -> Option<&'static str> {
        question_mark_hint(&self.word).filter(|_| list.hits == 0)
    }

    fn report<'a>(&self, list: &'a CollocateList) -> Result<Vec<Block<'a>>, Error> {
        let Collocates { word, left, right, min, .. } = self;
        if let Some(explained) = self.explained(list)? {
            return Ok(explained.formulas.iter().cloned().map(Block::Line).collect());
        }
        if list.hits == 0 {
            return Ok(vec![Block::no_hits(word)]);
        }
        let hits = counted(list.hits, "hit");
        let total = counted(list.total, "word");
        let left = counted(*left as u64, "word");
        let title = format!(
            "{word}: {hits} in {total}; collocates within {left} to the left and {right} to the right:"
        );
        let empty = match min {
            ..=1 => "no word occurs there".to_owned(),
            _ => format!("no word occurs there {min} times; --min N includes rarer ones"),
        };
        let mut report = vec![
            Block::Line(title),
            Block::Gap,
            Block::table(list.sheet(), &[0, 0, 0, 0, 0, 2, 2, 2], &empty),
        ];
        if !list.collocates.is_empty() {
            report.extend([
                Block::Gap,
                Block::Note("logDice: exclusivity; 14 is always together   MI: how much more often than by chance, in powers of two".into()),
                Block::Note("G2: evidence; above 15.13, p < 0.0001   --explain WORD shows the formulas".into()),
            ]);
        }
        Ok(report)
    }

    fn json(&self, list: &CollocateList) -> Result<impl Serialize, Error> {
        #[derive(Serialize)]
        #[serde(untagged)]
        enum Json<'a> {
            All(&'a CollocateList),
            One(&'a CollocateView),
        }
        Ok(self.explained(list)?.map_or(Json::All(list), Json::One))
    }
}

/// A word with its frequencies to the left and to the right of the hits.
type Neighbour = (Vec<u8>, [u64; 2]);

impl Collocates {
    /// Groups the forms of the words, and keeps those that are frequent enough and not hidden. They stay in byte order.
    fn shown(
        &self,
        corpus: &Corpus<'_>,
        options: &Options,
        mut words: Vec<Neighbour>,
    ) -> Result<Vec<Neighbour>, Error> {
        let mut explained = self.explain.as_ref().map(|word| as_counted(corpus.mode(), word));
        if let Some(groups) = options.syntax(corpus).groups {
            explained = explained.map(|word| groups.name(&word).to_vec());
            words = groups.add_up(words);
        }

        let is_shown =
            |word: &[u8]| explained.as_ref().map_or(!options.hidden.hides(word), |only| word == only);
        let pace = Pace::new(corpus.budget());
        words.retain(|(word, [left, right])| {
            pace.step().is_ok() && left + right >= self.min && is_shown(word)
        });
        corpus.budget().checkpoint().map(|()| words)
    }

    fn score(&self, figures: &Collocation) -> Option<f64> {
        match self.sort {
            CollocateSort::LogDice => figures.measure(Association::LogDice),
            CollocateSort::Mi => figures.measure(Association::Mi),
            CollocateSort::G2 => figures.measure(Association::G2),
            CollocateSort::Together => Some(figures.together as f64),
        }
    }

    fn explained<'a>(&self, list: &'a CollocateList) -> Result<Option<&'a CollocateView>, Error> {
        let Some(word) = &self.explain else { return Ok(None) };
        list.collocates.first().map(Some).ok_or_else(|| {
            let message = format!("\"{word}\" does not occur near \"{}\" often enough", self.word);
            ErrorKind::NotFound
                .error(message, "the table lists the words that do; a lower minimum includes rarer ones")
        })
    }
}

impl CollocateView {
    fn new((word, left, figures): &(Vec<u8>, u64, Collocation)) -> CollocateView {
        let ReportWord { word, hex, .. } = ReportWord::new(word, 0);
        let measures = [Association::LogDice, Association::Mi, Association::G2, Association::TScore];
        let [log_dice, mi, g2, t] = measures.map(|measure| figures.measure(measure).unwrap_or_default());
        let formulas = measures.iter().filter_map(|measure| figures.explain(*measure)).collect();
        let together = figures.together;
        let count = figures.other;
        let (left, right) = (*left, together - left);
        CollocateView { word, hex, together, left, right, count, log_dice, mi, g2, t, formulas }
    }
}

impl Answer for CollocateList {
    fn sheet(&self) -> Sheet<'_> {
        let rows = self.collocates.iter().map(|it| {
            row![&*it.word, it.together, it.left, it.right, it.count, it.log_dice, it.mi, it.g2, it.t]
        });
        let head = vec!["word", "together", "left", "right", "in all", "logDice", "MI", "G2", "t"];
        Sheet { name: "collocates", head, rows: rows.collect() }
    }
}
