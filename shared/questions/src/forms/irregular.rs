//! Common forms that no stemmer finds, because they do not just add an ending. Those that are as often another word, such as
//! `left` and `thought`, are left out.

use frostem::Algorithm;

const ENGLISH: &str = "be am are is was were been being; have has had having; do does did done doing; \
    become became; begin began begun; break broke broken; bring brought; build built; buy bought; catch caught; child children; \
    choose chose chosen; come came; draw drew drawn; drink drank; drive drove driven; eat ate eaten; fall fell fallen; feel felt; \
    fight fought; find found; flee fled; fly flew flown; foot feet; forget forgot forgotten; free freed; get got gotten; give \
    gave given; go goes went gone; grow grew grown; hear heard; hide hid hidden; hold held; keep kept; know knew known; lead led; \
    lose lost; make made; man men; mean meant; meet met; pay paid; ride rode; run ran; say said; see saw seen; seek sought; sell \
    sold; send sent; shake shook shaken; sing sang sung; sink sank sunk; sit sat; sleep slept; speak spoke spoken; spend spent; \
    stand stood; strike struck; take took taken; teach taught; tell told; throw threw thrown; tooth teeth; understand understood; \
    wear wore worn; weep wept; wife wives; win won; woman women; write wrote written";

const GERMAN: &str = "beginnen beginnt begann begannen begonnen; bitten bittet bat baten gebeten; bleiben bleibt blieb blieben geblieben; bringen \
    bringt brachte brachten gebracht; denken denkt dachte dachten gedacht; dürfen darf darfst durfte durften; fahren fährt fuhr \
    fuhren gefahren; fallen fällt fiel fielen; finden findet fand fanden gefunden; geben gib gibt gab gaben gegeben; gehen geht \
    ging gingen gegangen; haben gehabt; halten hält hielt hielten gehalten; heißen heißt hieß hießen; helfen hilft half geholfen; \
    kennen kennt kannte kannten gekannt; kommen kommt kam kamen käme gekommen; können kann kannst konnte konnten; lassen lässt \
    läßt ließ ließen; laufen läuft lief liefen gelaufen; lesen liest las lasen gelesen; liegen liegt lag lagen; mögen mag mochte \
    möchte; nehmen nimm nimmt nahm nahmen genommen; nennen nennt nannte genannt; rufen ruft rief riefen gerufen; scheinen scheint \
    schien schienen; schlafen schläft schlief geschlafen; schreiben schreibt schrieb schrieben geschrieben; sehen sieh sieht \
    siehst sah sahen gesehen; sitzen sitzt saß saßen gesessen; sprechen spricht sprach gesprochen; stehen steht stand standen; \
    sterben stirbt starb gestorben; tragen trägt trug trugen getragen; treten tritt trat traten getreten; tun tut getan; werden \
    geworden; wissen weiß weißt wusste wußte gewusst gewußt; ziehen zieht zog zogen gezogen";

const SPANISH: &str = "dar doy da dan dio dieron daba daban dado dando; decir digo dice dices dicen dije dijo dijeron diga digan dicho diciendo \
    dirá diría; estar estoy estás está están estaba estaban estuvo estuvieron esté; haber he has ha hemos han hay había habían hubo haya \
    habrá habría hubiera habido; hacer hago haga hagan hice hizo hicieron hiciera hará haría; ir voy vas va vamos van iba iban vaya ido \
    yendo; morir muere mueren murió murieron; oír oigo oye oyen oyó oyeron oía; pedir pido pide piden pidió pidieron; pensar pienso piensa \
    piensan; poder puedo puedes puede pueden pude pudo pudieron pueda pudiera podrá podría; poner pongo ponga puse puso pusieron pondrá; \
    querer quiero quieres quiere quieren quise quiso quisieron quiera quisiera; saber sé supe supo supieron sepa sabrá; salir salgo salga \
    saldrá; seguir sigo sigue siguen siguió siguiendo; sentir siente sintió; ser soy eres es somos son era eran sea sean será sería sido \
    siendo; tener tengo tienes tiene tenemos tienen tenía tenían tuve tuvo tuvieron tenga tendrá tendría tenido; traer traigo trajo \
    trajeron; venir vengo viene vienen vinieron venga vendrá; ver veo ves vi vio vieron veía visto viendo; volver vuelvo vuelve vuelven vuelto";

/// As a list of lemmas.
pub fn list(language: Algorithm) -> Option<String> {
    let groups = match language {
        Algorithm::English => ENGLISH,
        Algorithm::German => GERMAN,
        Algorithm::Spanish => SPANISH,
        _ => return None,
    };
    Some(groups.split("; ").map(|group| group.replacen(' ', " -> ", 1) + "\n").collect())
}

/// The name of `Effis`, or the infinitive of `sagte`. Other forms in the texts tell these from `Kreis` and `Seite`.
pub fn german_base(word: &str, count: impl Fn(&str) -> u64) -> Option<String> {
    if let Some(name) =
        word.strip_suffix('s').filter(|name| name.len() > 3 && name.ends_with(['a', 'i', 'o', 'y']))
    {
        return (count(name) > count(word)).then(|| name.to_owned());
    }
    let stem = ["t", "te", "ten"].iter().find_map(|ending| word.strip_suffix(ending))?;
    let is_verb = |stem: &&str| {
        [format!("{stem}en"), format!("{stem}te"), format!("ge{stem}t")].iter().all(|form| count(form) > 0)
    };
    [stem]
        .into_iter()
        .chain(stem.strip_prefix("ge").filter(|_| word.ends_with('t')))
        .find(is_verb)
        .map(|stem| format!("{stem}en"))
}
