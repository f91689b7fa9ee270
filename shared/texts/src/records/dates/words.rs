//! The words in dates, in lower case, as CLDR 48 spells them. A bar ends each month.
//!
//! The page loads these, so a name is left out if it begins like another of its month.

/// Their first three letters are enough.
const MONTHS: &str = "january jänner janvier enero gennaio janeiro januari января январь stycznia styczeń ocak \
    januára janúar janvāris ianuarie jaanuar gener січня січень януари јануар ιανουαρίου ינואר يناير जनवरी|\
    february février fevrier febrero febbraio fevereiro februari февраля февраль lutego luty şubat \
    februára februārs februāris febrúar februarie veebruar лютого лютий февруари фебруар φεβρουαρίου פברואר فبراير फ़रवरी|\
    march märz mrz mars marzo março maart mrt марта marca marzec martie \
    marts märts március maret marec mac березня березень μαρτίου מרץ مارس मार्च|\
    aprile avril abril апреля апрель kwietnia kwiecień nisan \
    aprilie aprill április apríla aprīlis квітня квітень април απριλίου אפריל أبريل अप्रैल|\
    mayo maio maggio mei мая май maja mayıs május mája maijs maig maí травня травень мај μαΐου מאי مايو मई|\
    june junio juin giugno junho июня июнь czerwca czerwiec haziran \
    június júna jūnijs júní junij juny juuni iunie червня червень юни јун ιουνίου יוני يونيو जून|\
    july julio juillet luglio julho июля июль lipca lipiec temmuz \
    július júla jūlijs júlí julij juliol julai juuli iulie липня липень юли јул ιουλίου יולי يوليو जुलाई|\
    augustus août aout agosto августа sierpnia sierpień ağustos \
    augusti augusta augusts augusztus avgust agustus ag ágúst ogos серпня серпень αυγούστου אוגוסט أغسطس अगस्त|\
    september septembre septiembre settembre setembro сентября сентябрь września wrzesień eylül \
    septembrie septembris septembra szeptember setembre вересня вересень септември септембар σεπτεμβρίου ספטמבר سبتمبر सितंबर|\
    october oktober octobre octubre ottobre outubro октября октябрь października ekim \
    octombrie október októbra oktobris oktoober жовтня жовтень октомври октобар οκτωβρίου אוקטובר أكتوبر अक्टूबर|\
    november novembre noviembre novembro ноября ноябрь listopada kasım \
    noiembrie novembra novembris nóvember листопада ноември новембар νοεμβρίου נובמבר نوفمبر नवंबर|\
    december dezember décembre decembre diciembre dicembre dezembro декабря декабрь grudnia grudzień aralık \
    desember desembre decembrie decembris decembra detsember disember грудня грудень декември децембар δεκεμβρίου דצמבר ديسمبر दिसंबर";

/// Finnish, Czech and Lithuanian write numbers instead of short names, and `pro` or `lap` are more often words.
const LONG_MONTHS: &str = "tammikuuta ledna leden sausio|helmikuuta února únor vasario|maaliskuuta března březen kovo|\
    huhtikuuta dubna duben balandžio|toukokuuta května květen gegužės|kesäkuuta června červen birželio|\
    heinäkuuta července červenec liepos|elokuuta srpna srpen rugpjūčio|syyskuuta září rugsėjo|lokakuuta října říjen spalio|\
    marraskuuta listopadu lapkričio|joulukuuta prosince prosinec gruodžio";

/// `listopada` is October here, but November in Polish.
const CROATIAN_MONTHS: &str = "siječnja siječanj|veljače veljača|ožujka ožujak|travnja travanj|svibnja svibanj|lipnja lipanj|\
    srpnja srpanj|kolovoza|rujna rujan|listopada|studenoga studeni|prosinca prosinac";

/// Chinese and Japanese, where they do not write digits.
const NUMBERED_MONTHS: &str = "一月|二月|三月|四月|五月|六月|七月|八月|九月|十月|十一月|十二月";

/// The weekdays, in English first. A bar ends each day and a semicolon each language. The first two letters are enough.
const WEEKS: &str = "monday|tuesday|wednesday weds|thursday|friday|saturday|sunday;\
    montag|dienstag|mittwoch|donnerstag|freitag|samstag|sonntag;\
    lundi|mardi|mercredi|jeudi|vendredi|samedi|dimanche;\
    lunes|martes|miércoles miercoles|jueves|viernes|sábado sabado|domingo;\
    lunedì lunedi|martedì martedi|mercoledì mercoledi|giovedì giovedi|venerdì venerdi|sabato|domenica;\
    segunda|terça terca|quarta|quinta|sexta|sábado sabado|domingo;\
    maandag|dinsdag|woensdag|donderdag|vrijdag|zaterdag|zondag;\
    måndag mandag|tisdag tirsdag|onsdag|torsdag|fredag|lördag lørdag|söndag søndag;\
    maanantai|tiistai|keskiviikko|torstai|perjantai|lauantai|sunnuntai;\
    понедельник пн|вторник|среда|четверг чт|пятница пт|суббота сб|воскресенье вс;\
    понеділок пн|вівторок вт|середа ср|четвер чт|пʼятниця п'ятниця пт|субота сб|неділя нд;\
    poniedziałek pn|wtorek|środa|czwartek|piątek pt|sobota|niedziela nd;\
    pondělí|úterý|středa|čtvrtek|pátek|sobota|neděle;\
    pazartesi pzt|salı|çarşamba|perşembe|cuma|cumartesi cmt|pazar paz;\
    月曜日 月|火曜日 火|水曜日 水|木曜日 木|金曜日 金|土曜日 土|日曜日 日;\
    星期一 周一|星期二 周二|星期三 周三|星期四 周四|星期五 周五|星期六 周六|星期日 星期天 周日;\
    월요일 월|화요일 화|수요일 수|목요일 목|금요일 금|토요일 토|일요일 일";

/// Words that say nothing about the date. They can be shortened too.
const FILLERS: &str = "monday tuesday wednesday thursday friday saturday sunday montag dienstag mittwoch donnerstag freitag samstag \
    sonntag lundi mardi mercredi jeudi vendredi samedi dimanche lunes martes miércoles jueves viernes sábado domingo \
    the st nd rd of at am um à er de le года 年 月 日 년 월 일";

/// More of them, which stand after a number.
const JOINTS: &str = "del gada năm r р";

/// After these, a date is not the day that is meant.
const QUALIFIERS: &str =
    "about after approx around before by c ca circa from not since until nach seit vor après avant vers";

/// The halves of the day, without their dots.
const MORNING: &str = "am 上午 凌晨 早上 午前 오전 öö πμ ص sa pg";
const AFTERNOON: &str = "pm 下午 中午 晚上 午後 오후 ös μμ م ch ptg";

/// Where in a list the first name begins that has this start, or that is this word.
fn find(names: &str, word: &str, may_be_shortened: bool) -> Option<usize> {
    let is_edge = |at: usize| matches!(names.as_bytes().get(at), None | Some(b' ' | b'|' | b';'));
    let is_name = |at: &usize| is_edge(at.wrapping_sub(1)) && (may_be_shortened || is_edge(at + word.len()));
    names.match_indices(word).map(|(at, _)| at).find(is_name)
}

fn is_among(names: &str, word: &str) -> bool {
    find(names, word, false).is_some()
}

/// From 1.
pub fn month(word: &str, is_croatian: bool) -> Option<u8> {
    let letters = word.chars().count();
    if letters < 2 {
        return None;
    }

    // Hebrew joins "in" to the name. Two letters of Hindi are two syllables.
    let word = word.strip_prefix('ב').unwrap_or(word);
    let is_long_enough = letters >= 3 || word.len() >= 6;
    let in_list = |names: &str, may_be_shortened: bool| {
        Some(names[..find(names, word, may_be_shortened)?].matches('|').count() as u8 + 1)
    };

    let croatian = if is_croatian { in_list(CROATIAN_MONTHS, is_long_enough) } else { None };
    let usual = || in_list(MONTHS, is_long_enough).or_else(|| in_list(LONG_MONTHS, letters >= 5));
    croatian.or_else(usual).or_else(|| in_list(NUMBERED_MONTHS, false))
}

/// The numbers of the languages whose weekdays are known.
pub fn languages() -> std::ops::Range<usize> {
    0..WEEKS.split(';').count()
}

/// From 1 for Monday, in one of the [`languages`]. A whole name comes first, since Turkish `pazar` begins like `pazartesi`.
pub fn weekday(word: &str, language: usize) -> Option<u8> {
    let names =
        WEEKS.split(';').nth(language).filter(|_| !word.is_empty() && !word.contains([' ', '|', ';']))?;
    let at = find(names, word, false).or_else(|| find(names, word, word.chars().count() > 1))?;
    Some(names[..at].matches('|').count() as u8 + 1)
}

/// Vietnamese has this word before the number of a month.
pub fn announces_month(word: &str) -> bool {
    matches!(word, "tháng" | "thg")
}

pub fn is_filler(word: &str) -> bool {
    find(FILLERS, word, true).is_some()
}

pub fn is_joint(word: &str) -> bool {
    is_among(JOINTS, word)
}

pub fn is_weekday(word: &str) -> bool {
    let is_known = word == "feira" || word.len() > 1 && find(WEEKS, word, true).is_some();
    is_known || word.contains(['曜', '星', '周', '요'])
}

pub fn is_qualifier(word: &str) -> bool {
    is_among(QUALIFIERS, word)
}

/// The first hour of the half of the day that a word names.
pub fn half_of_day(word: &str) -> Option<i64> {
    [(MORNING, 0), (AFTERNOON, 12)].into_iter().find(|(names, _)| is_among(names, word)).map(|(_, hour)| hour)
}

/// Indian scripts and Thai have marks within their words that are no letters.
pub fn is_letter(sign: char) -> bool {
    sign.is_alphabetic() || matches!(sign, '\u{93C}' | '\u{94D}' | '\u{E47}'..='\u{E4C}')
}

/// Persian's digits are left as they are, since its years are those of another calendar.
pub fn in_ascii_digits(sign: char) -> char {
    const ZEROS: [u32; 4] = [0x660, 0x966, 0x9E6, 0xFF10];
    ZEROS.iter().find_map(|zero| char::from_digit(u32::from(sign).checked_sub(*zero)?, 10)).unwrap_or(sign)
}
