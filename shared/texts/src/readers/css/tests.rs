use crate::tests::read_all;
use base::limits;

fn words(sheet: &str, body: &str) -> String {
    let page = format!("{body}<style>{sheet}</style>");
    match read_all("a.html", page.as_bytes()) {
        Ok(texts) => texts.all().split_whitespace().collect::<Vec<_>>().join(" "),
        Err(refusal) => refusal.to_string(),
    }
}

#[test]
fn selectors_hide_the_elements_that_they_match() {
    let body =
        "<body><div id=x><p class='a md:b'>1<p lang=en-GB>2<p>3 <i title='a, b'>4</i></div><p class=a>5";
    for (selector, expected) in [
        ("#x .a", "2 3 4 5"),
        ("P.a.md\\:b", "2 3 4 5"),
        ("div>i, body > p", "1 2 3 4"),
        (".a + p", "1 3 4 5"),
        (".a ~ *", "1 5"),
        ("[lang|=en], [title='a, b']", "1 3 5"),
        ("[lang^=en][lang$=GB][lang*='-']", "1 3 4 5"),
        ("p:not(.a, [lang])", "1 2 5"),
        (":is(#x) > :nth-child(odd)", "2 5"),
        ("p:nth-of-type(-n+1)", "2 3 4"),
        ("p:first-child", "2 3 4 5"),
        ("body, p:hover, p::after, p:has(b), p:not(:last-child)", "1 2 3 4 5"),
    ] {
        assert_eq!(words(&format!("{selector} {{display: none}}"), body), expected, "{selector}");
    }
}

#[test]
fn the_cascade_decides_between_rules() {
    for (sheet, expected) in [
        ("p{display:none} p{display:block}", "ab"),
        (".a{display:none} body p{display:block}", ""),
        ("p{display:none!important} .a{display:block}", ""),
        ("p{display:block} @layer x{.a{display:none}}", "ab"),
        ("p{display:none} p:has(i){display:block}", "ab"),
        ("p{visibility:hidden} i{visibility:visible}", "b"),
        ("@import 'a'; p{content:'}/*'} /* ' */ i{display:none}", "a"),
        ("p{display:flex}", "a b"),
        ("i{display:block}", "a b"),
        (".nav{i{display:block}}", "ab"),
        ("i{display:none} :where(.nav a){display:flex}", "a"),
        ("i{display:none} i{@media (width>=48rem){display:inline}}", "ab"),
        ("i{display:none} @media (min-width:calc(40em + 1px)){i{display:inline}}", "ab"),
    ] {
        assert_eq!(words(sheet, "<p class=a>a<i>b</i></p>"), expected, "{sheet}");
    }
    assert_eq!(words("", "<template><style>p{display:none}</style></template><p>a"), "a");
}

#[test]
fn styles_do_not_lose_or_split_visible_text() {
    assert_eq!(words("[v-cloak]{display:none}", "<div v-cloak>a</div>"), "a");
    assert_eq!(words("b{float:left;display:block}", "<p><b>T</b>he <b>A</b><b>B</b>"), "The A B");
    let deep = format!("<div class=menu>{}</div><p>a", "<font>".repeat(70));
    assert_eq!(words(".menu p{display:none}", &deep), "a");
}

#[test]
fn media_queries_are_evaluated_for_a_laptop() {
    let under = |query| words(&format!("@media {query}{{p{{display:none}}}}"), "<p>a");
    for query in ["not print", "print, only screen and (min-width: 80em)", "(600px < width <= 1280px)"] {
        assert_eq!(under(query), "", "{query}");
    }
    for query in ["print", "(max-width:1279px)", "(width > 1280px)", "(prefers-color-scheme: dark)"] {
        assert_eq!(under(query), "a", "{query}");
    }
}

#[test]
fn oversized_rules_are_ignored() {
    let depth = limits::CSS_DEPTH_MAX + 1;
    for start in [
        "@media all{".repeat(depth) + "p",
        ":is(".repeat(depth) + "p" + &")".repeat(depth),
        "p".to_owned() + &".a".repeat(limits::CSS_SELECTOR_BYTES_MAX / 2),
    ] {
        assert_eq!(words(&(start + "{display:none}"), "<p class=a>a"), "a");
    }
}

#[test]
fn style_sheets_that_take_too_much_time_or_memory_are_refused() {
    for (rules, padding, elements) in
        [(100, 0, 1000), (limits::CSS_MATCHES_MAX + 1, 0, 1), (limits::CSS_SELECTORS_BYTES_MAX / 500, 500, 0)]
    {
        let sheet: String = (0..rules).map(|at| format!("p:not(.a{at:0padding$}){{display:none}}")).collect();
        assert!(words(&sheet, &"<p>".repeat(elements)).contains("complex style sheets"), "{rules}");
    }
}

#[test]
fn rules_in_cdata_apply_only_in_xhtml() {
    let sheet = "<![CDATA[ p{display:none} ]]>";
    assert_eq!([words(sheet, "<p>a"), words(sheet, "<?xml version='1.0'?><p>a")], ["a", ""]);
}
