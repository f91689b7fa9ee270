//! With the token of a round, a pupil reaches nothing of the others until the teacher reveals it.

use crate::kit::TestRelay;
use crate::peer::{Peer, Read};
use node::wire::identity::RoomToken;
use node::wire::session::{Refusal, RelayFrame};
use reqwest::Method;
use serde_json::{Value, json};
use testkit::{Answer, Http};

const SECRET: &str = "open-sesame-1001";
const LOBBY: &str = "api/v1/rooms/lobby";

struct Class {
    relay: TestRelay,
    teacher: Http,
}

impl Class {
    async fn start() -> Class {
        let relay = TestRelay::start_with(1, |options, directory| {
            let file = directory.join("secret");
            std::fs::write(&file, SECRET).unwrap();
            options.secret_file = Some(file);
        })
        .await;
        let address = format!("{}/{LOBBY}", relay.address().origin);
        Class { teacher: Http::with_token(&address, &RoomToken::member(SECRET).to_text()), relay }
    }

    async fn open(&self, name: &str) -> String {
        let round = self.teacher.post_json("rounds", &json!({"name": name})).await.unwrap().ok().json();
        round["token"].as_str().unwrap().to_owned()
    }

    async fn set(&self, round: u32, state: &str) {
        let request = self.teacher.request(Method::PATCH, &format!("rounds/{round}"));
        Answer::of(request.json(&json!({"state": state}))).await.unwrap().ok();
    }

    fn pupil(&self, token: &str, name: &'static str, key: &str) -> Pupil {
        let http = Http::with_token(&self.relay.address().origin, token);
        Pupil { http, name, key: format!("{key:-<16}") }
    }
}

struct Pupil {
    http: Http,
    name: &'static str,
    key: String,
}

impl Pupil {
    async fn send(&self, method: Method, path: &str, body: &'static str) -> Answer {
        let request = self.http.request(method, path).header("wordraft-client", self.name);
        Answer::of(request.header("wordraft-client-key", &self.key).body(body)).await.unwrap()
    }

    async fn hand_in(&self, round: u32, title: &str, text: &'static str) -> Answer {
        self.send(Method::POST, &format!("{LOBBY}/rounds/{round}/texts?title={title}"), text).await
    }

    async fn get(&self, path: &str) -> Answer {
        self.send(Method::GET, &format!("{LOBBY}/rounds/{path}"), "").await
    }
}

fn own_id(view: Answer) -> String {
    view.ok().json()["own"]["id"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn no_route_and_no_socket_gives_a_pupil_the_text_title_or_words_of_another() {
    let class = Class::start().await;
    let token = class.open("Holidays").await;
    let hidden = own_id(class.pupil(&token, "Zzana", "one").hand_in(1, "Zztitle", "zzword zzword").await);
    let job = class.teacher.post_json("jobs", &json!({"documents": [hidden]})).await.unwrap().ok().json();
    let ben = class.pupil(&token, "Ben", "two");
    ben.hand_in(1, "Mine", "my own words").await.ok();

    // Another round is revealed, to which Ben has a link too.
    let earlier = class.pupil(&class.open("Pets").await, "Ben", "two");
    class.set(2, "revealed").await;

    let description = ben.send(Method::GET, "api/openapi.json", "").await.json();
    let mut answered = Vec::new();
    for (route, operations) in description["paths"].as_object().unwrap() {
        let values = [
            ("room", "lobby"),
            ("document", &hidden),
            ("job", job["id"].as_str().unwrap()),
            ("key", "wordraft/rounds/1"),
        ];
        let path = values
            .iter()
            .fold(route.clone(), |path, (name, value)| path.replace(&format!("{{{name}}}"), value));
        for method in operations.as_object().unwrap().keys() {
            for (pupil, round) in [(&ben, "1"), (&ben, "2"), (&earlier, "1"), (&earlier, "2")] {
                let parts =
                    path.split('/').skip(1).map(|part| if part.starts_with('{') { round } else { part });
                let path = parts.collect::<Vec<_>>().join("/");
                let answer = pupil.send(method.to_uppercase().parse().unwrap(), &path, "my own words").await;

                let said = format!("{:?} {}", answer.headers, answer.text());
                assert!(
                    !["Zzana", "Zztitle", "zzword"].iter().any(|part| said.contains(part)),
                    "{method} {path}: {said}"
                );
                if ![401, 403].contains(&answer.status) {
                    answered.push(format!("{method} {}", route.trim_start_matches("/api/v1/rooms/{room}")));
                }
            }
        }
    }
    answered.sort();
    answered.dedup();
    let public = ["get /api/docs", "get /api/openapi.json", "get /livez", "get /readyz"];
    let own = ["get /rounds/{round}/texts", "get /rounds/{round}/texts/{document}"];
    assert_eq!(answered, [&public[..], &own, &["post /api/v1/join", "post /rounds/{round}/texts"]].concat());

    // The socket carries the log and the blocks.
    let welcome = Peer::dial(&class.relay, 1).await.hello(Some(&token)).await;
    assert_eq!(welcome, Read::Frame(RelayFrame::Refused(Refusal::WrongSecret)));

    for forged in [
        token.replace(".1.0.", ".2.0."),
        token.replace(".1.0.", ".1.9999999999."),
        token[..token.len() - 1].to_owned(),
    ] {
        for round in ["1/texts", "2/texts"] {
            assert_eq!(class.pupil(&forged, "Ben", "two").get(round).await.status, 403, "{forged}");
        }
    }

    class.set(1, "revealed").await;
    assert_eq!(ben.get("1/texts").await.json()["others"][0]["title"], "Zztitle");
    assert_eq!(ben.get(&format!("1/texts/{hidden}")).await.text(), "zzword zzword");
    assert_eq!(earlier.get(&format!("2/texts/{hidden}")).await.status, 404);
}

#[tokio::test]
async fn a_pupil_corrects_only_the_own_text_and_only_while_the_round_is_open() {
    let class = Class::start().await;
    class.open("Holidays").await;
    class.teacher.put("code", "").await.unwrap().ok();
    let code = &class.teacher.get("rounds").await.unwrap().json()["rounds"][0]["code"];
    let join = async || {
        Http::new(&class.relay.address().origin)
            .post_json("api/v1/join", &json!({"code": code}))
            .await
            .unwrap()
    };
    let joined = join().await.ok().json();
    assert_eq!(joined["invitation"], Value::Null);
    let token = joined["hand_in"].as_str().unwrap();

    let ana = class.pupil(token, "Ana", "one");
    let draft = own_id(ana.hand_in(1, "Draft", "first words").await);
    let mark = json!({"texts": [{"text": draft, "fields": {"mark": "B"}}]});
    Answer::of(class.teacher.request(Method::PATCH, "documents").json(&mark)).await.unwrap().ok();
    ana.hand_in(1, "Sea", "better words").await.ok();
    assert_eq!(ana.hand_in(1, "Sea", "").await.status, 400);
    // A name proves nothing.
    class.pupil(token, "Ana", "two").hand_in(1, "Sea", "other words").await.ok();

    let list = class.teacher.get("documents?documents=round%3DHolidays").await.unwrap().json();
    let mut texts: Vec<String> = list["documents"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|text| text["replaced_by"].is_null())
        .map(|text| format!("{} {}", text["name"], text["fields"]))
        .collect();
    texts.sort();
    let expected =
        [r#"{"author":"Ana","mark":"B","round":"Holidays"}"#, r#"{"author":"Ana","round":"Holidays"}"#];
    assert_eq!(texts, expected.map(|fields| format!("\"Holidays/Sea\" {fields}")));

    assert_eq!(class.teacher.get(&format!("documents/{draft}/content")).await.unwrap().text(), "first words");

    class.set(1, "closed").await;
    assert_eq!(ana.hand_in(1, "Sea", "late words").await.status, 409);
    assert_eq!(join().await.status, 404);
    let own = own_id(ana.get("1/texts").await);
    assert_eq!(ana.get(&format!("1/texts/{own}")).await.text(), "better words");
    assert_eq!(class.teacher.post_json("rounds", &json!({"name": "holidays"})).await.unwrap().status, 409);
}

#[tokio::test]
async fn pupils_who_share_a_browser_keep_their_own_texts_exactly_as_typed() {
    const DIALOGUE: &str =
        "At the station\n\nAnna: When?\nClerk: At ten.\nAnna: Where?\nClerk: Here.\nAnna: Thanks.";
    const MARKUP: &str = "<html> is how a page begins, and <b> is a tag";
    let class = Class::start().await;
    let token = class.open("Holidays").await;
    let ana = own_id(class.pupil(&token, "Ana", "shared").hand_in(1, "Sea", DIALOGUE).await);
    let ben = own_id(class.pupil(&token, "Ben", "shared").hand_in(1, "Sea", MARKUP).await);

    for (id, text) in [(ana, DIALOGUE), (ben, MARKUP)] {
        assert_eq!(class.teacher.get(&format!("documents/{id}/content")).await.unwrap().text(), text);
        assert_eq!(
            class.teacher.get(&format!("documents/{id}")).await.unwrap().json()["replaced_by"],
            Value::Null
        );
    }
}

#[tokio::test]
async fn a_shared_browser_is_shown_only_the_text_of_the_pupil_whom_it_names() {
    let class = Class::start().await;
    let token = class.open("Holidays").await;
    let ana = class.pupil(&token, "Ana", "shared");
    let ben = class.pupil(&token, "Ben", "shared");
    let hers = own_id(ana.hand_in(1, "Sea", "her words").await);

    assert_eq!(ben.get("1/texts").await.ok().json()["own"], Value::Null);
    assert_eq!(ben.get(&format!("1/texts/{hers}")).await.status, 404);
    let without_name = async |path: &str| {
        let request = ana.http.request(Method::GET, &format!("{LOBBY}/rounds/1/texts{path}"));
        Answer::of(request.header("wordraft-client-key", &ana.key)).await.unwrap()
    };
    assert_eq!(without_name("").await.ok().json()["own"], Value::Null);
    assert_eq!(without_name(&format!("/{hers}")).await.status, 404);

    let his = own_id(ben.hand_in(1, "Hills", "his words").await);
    assert_eq!(own_id(ana.get("1/texts").await), hers);
    assert_eq!(ana.get(&format!("1/texts/{hers}")).await.text(), "her words");
    assert_eq!(ana.get(&format!("1/texts/{his}")).await.status, 404);
}

#[tokio::test]
async fn a_name_in_another_normalisation_is_the_same_pupil() {
    let class = Class::start().await;
    let token = class.open("Holidays").await;
    let draft = own_id(class.pupil(&token, "Zo%C3%AB", "hers").hand_in(1, "Sea", "draft").await);
    let last = own_id(class.pupil(&token, "Zoe%CC%88", "hers").hand_in(1, "Sea", "final").await);
    assert_eq!(class.teacher.get(&format!("documents/{draft}")).await.unwrap().json()["replaced_by"], last);
}

#[tokio::test]
async fn a_download_restores_rounds_closed_and_keeps_pupils_of_one_name_apart() {
    let [first, second] = [Class::start().await, Class::start().await];
    let token = first.open("Vote").await;
    for (name, key) in [("Sam", "one"), ("Sam", "two"), ("Kim", "three")] {
        first.pupil(&token, name, key).hand_in(1, "", "yes").await.ok();
    }
    let download = first.teacher.get("download").await.unwrap().ok().body;
    first.pupil(&token, "Kim", "three").hand_in(1, "", "no").await.ok();

    for (class, yes) in [(&first, 2), (&second, 3), (&second, 3)] {
        class.teacher.post("documents?name=room.zip", download.clone()).await.unwrap().ok();
        let words = class.teacher.get("words").await.unwrap().ok().json();
        assert_eq!([&words["total"], &words["words"][0]["count"]], [3, yes]);
    }
    let rounds = second.teacher.get("rounds").await.unwrap().ok().json()["rounds"].take();
    assert_eq!(rounds.as_array().unwrap().len(), 1);
    assert_eq!([&rounds[0]["name"], &rounds[0]["state"]], ["Vote", "closed"]);
    let labels = second.teacher.get("variety?labels=true").await.unwrap().ok().text();
    assert!(["Kim", "Sam #1", "Sam #2"].iter().all(|label| labels.contains(label)), "{labels}");

    let of_copy = second.teacher.get("download").await.unwrap().ok().body;
    first.teacher.post("documents?name=copy.zip", of_copy).await.unwrap().ok();
    assert_eq!(first.teacher.get("words").await.unwrap().json()["total"], 3);
}

#[tokio::test]
async fn a_download_brings_no_deleted_text_back_into_a_revealed_round() {
    let class = Class::start().await;
    let token = class.open("Week 1").await;
    let id = own_id(class.pupil(&token, "Ana", "one").hand_in(1, "Home", "my parents quarrelled").await);
    let download = class.teacher.get("download").await.unwrap().ok().body;
    class.teacher.delete(&format!("documents/{id}")).await.unwrap().ok();
    class.set(1, "revealed").await;

    class.teacher.post("documents?name=room.zip", download).await.unwrap().ok();
    assert_eq!(class.teacher.get("words").await.unwrap().json()["total"], 3);
    assert_eq!(class.pupil(&token, "Zoe", "two").get("1/texts").await.json()["others"], json!([]));
}

#[tokio::test]
async fn a_pupil_whose_name_the_teacher_has_corrected_replaces_her_text() {
    let class = Class::start().await;
    let token = class.open("Week 1").await;
    let id = own_id(class.pupil(&token, "ana", "one").hand_in(1, "Home", "a first draft").await);
    let change = json!({ "texts": [{ "text": id, "fields": { "author": "Ana Lopez" } }] });
    Answer::of(class.teacher.request(Method::PATCH, "documents").json(&change)).await.unwrap().ok();

    for name in ["ana", "Ana Lopez"] {
        assert_eq!(own_id(class.pupil(&token, name, "one").get("1/texts").await), id);
    }

    class.pupil(&token, "Ana Lopez", "one").hand_in(1, "Home", "corrected").await.ok();
    class.pupil(&token, "Ana Lopez", "two").hand_in(1, "Home", "a namesake").await.ok();
    assert_eq!(class.teacher.get("words").await.unwrap().json()["total"], 3);
}

#[tokio::test]
async fn a_download_of_another_class_gets_a_round_of_its_own() {
    let [first, second] = [Class::start().await, Class::start().await];
    let old_token = first.open("Week 1").await;
    first.pupil(&old_token, "Ana", "one").hand_in(1, "Home", "my parents quarrelled").await.ok();
    let download = first.teacher.get("download").await.unwrap().ok().body;

    let zoe = second.pupil(&second.open("Week 1").await, "Zoe", "two");
    second.set(1, "revealed").await;
    second.teacher.post("documents?name=7a.zip", download).await.unwrap().ok();
    assert_eq!(second.teacher.get("words").await.unwrap().json()["total"], 3);
    assert_eq!(zoe.get("1/texts").await.json()["others"], json!([]));
    assert_eq!(second.teacher.get("words?documents=round=Week 1 (2)").await.unwrap().json()["total"], 3);
    assert_eq!(second.pupil(&old_token, "Ana", "one").get("2/texts").await.status, 403);

    // The secret, the room and the number agree, as they do after a restore.
    assert_eq!(second.pupil(&old_token, "Ana", "one").get("1/texts").await.status, 403);
}
