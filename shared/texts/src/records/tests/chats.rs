//! Tests of records in chats.

use super::*;

#[test]
fn whatsapp_is_a_table_in_every_language() {
    for (stamp, date) in [
        ("13/04/2026, 09:12 - ", "2026-04-13"),
        ("4/13/26, 9:12\u{202F}PM - ", "2026-04-13"),
        ("[13.04.26, 09:12:00] ", "2026-04-13"),
        ("2026-04-03 09.12 - ", "2026-04-03"),
        ("2026. 4. 13. 오후 9:12 - ", "2026-04-13"),
        ("١٣/٤/٢٠٢٦، ٩:١٢ م - ", "2026-04-13"),
        ("03/04/26 9:12 p. m. - ", "03/04/26"),
        ("13.04.26, 3:13 nachmittags - ", "2026-04-13"),
    ] {
        let chat = [
            "Mira named the group \"a: b\"",
            "Mira: a: b\nc",
            "Owen: <Medien ausgeschlossen>",
            "Owen: IMG-1.jpg (file attached)\nd <This message was edited>",
        ];
        let chat = chat.map(|line| format!("{stamp}{line}\r\n")).concat();
        assert_eq!(check("a.txt", &chat, "message", "a: b c|d"), [Remark::ChatNotices { count: 2 }]);
        let first = &fields("a.txt", &chat, "message")[0];
        assert!(
            first.starts_with(&format!("date={date} time=")) && first.ends_with("sender=Mira"),
            "{first}"
        );
        assert_eq!(extract("a.txt", &chat, "", false, None).unwrap().notes, [Remark::Chat]);
    }
}

#[test]
fn what_only_resembles_a_notice_is_a_message() {
    let chat = "13/04/2026, 09:12 - Mira: call\n06 12 34 56 78 - mine\nthanks\n";
    check("a.txt", chat, "message", "call 06 12 34 56 78 - mine thanks");
    check("a.txt", "[13.04.26, 09:12:00] Mira: \u{200F}שלום\n", "message", "שלום");
    let message = |text: &str| format!(r#"{{"sender_name":"Mira","timestamp_ms":1000,"content":"{text}"}}"#);
    let chat =
        format!("[{},{}]", message("I never reacted to your message"), message("Reacted 👍 to your message"));
    check("a.json", chat, "message", "I never reacted to your message");
    check(
        "a.json",
        r#"[{"type":"message","from":"a","date":"2026","text":"a","replies":[{"text":"b"}]}]"#,
        "text",
        "a|b",
    );
}

#[test]
fn mentions_and_emoji_have_no_words_in_any_form_of_an_export() {
    let said = "<@123456789012345678> tea :wave: at 10:30:00 <:cup:123456789012345678>";
    let rule = "=".repeat(62);
    for (name, file) in [
        ("messages.csv", format!("ID,Timestamp,Contents,Attachments\n1,2026-04-03,{said},\n")),
        (
            "a.csv",
            format!("AuthorID,Author,Date,Content,Attachments,Reactions\n1,Mira,2026-04-03,{said},,\n"),
        ),
        (
            "a.csv",
            "ts,user,text\n1,U1,<@U024BE7LH> <https://no|tea> :+1::skin-tone-2: at 10:30:00\n".to_owned(),
        ),
        ("a.json", format!(r#"[{{"Timestamp": "2026-04-03", "Contents": "{said}"}}]"#)),
        (
            "a.txt",
            format!(
                "{rule}\nGuild: Pier\n{rule}\n\n[4/3/2026 9:12 AM] Mira\n{said}\n\n{{Reactions}}\nno\n\n{rule}\nExported 1\n"
            ),
        ),
    ] {
        check(name, file, "message", "tea at 10:30:00");
    }
    // In any other table, only the codes are certain.
    check("a.csv", format!("id,text\n1,{said} <#1>\n"), "text", "tea :wave: at 10:30:00 <#1>");
}

#[test]
fn the_photos_of_a_chat_are_no_failure() {
    let chat = "[13.04.26, 09:12:00] Mira: a\n\u{200E}[13.04.26, 09:13:00] Mira: \u{200E}image omitted\n";
    let zip = zip_of(&[("_chat.txt", chat.as_bytes()), ("1.jpg", b"\xFF\xD8\xFF\0")]);
    assert_eq!(
        check("a.zip", &zip, "message", "a"),
        [Remark::ChatNotices { count: 1 }, Remark::Media { count: 1 }]
    );
    assert!(extract("a.zip", &zip, "", false, None).unwrap().refused.is_empty());
}

#[test]
fn json_exports_have_a_date_a_sender_and_a_message() {
    for (key, message) in [
        (
            "text",
            r#"{"type": "message", "date": "2026-04-03", "from": "Zoë", "text": ["ca", {"type": "bold", "text": "fé & tea"}], "text_entities": [{"text": "no"}]}"#,
        ),
        (
            "text",
            r#"{"type": "message", "ts": "1775207520.0001", "user_profile": {"real_name": "Zoë"}, "text": "<@U1> café &amp; <https://no|tea>"}"#,
        ),
        (
            "content",
            r#"{"type": "Default", "timestamp": "2026-04-03T09:12", "author": {"name": "Zoë", "isBot": false}, "content": "<@1> café & tea <:no:2>"}"#,
        ),
        (
            "content",
            r#"{"sender_name": "Zo\u00c3\u00ab", "timestamp_ms": 1775207520000, "content": "caf\u00c3\u00a9 & tea"}"#,
        ),
    ] {
        let chat = format!(r#"{{"name": "no", "messages": [{message}]}}"#);
        for column in [key, "message"] {
            check("a.json", &chat, column, "café & tea");
            let fields = &fields("a.json", &chat, column)[0];
            assert!(fields.contains("date=2026-04-03") && fields.contains("sender=Zoë"), "{fields}");
        }
    }
    assert_eq!(
        check("a.json", r#"["caf\u00c3\u00a9", "NESCAF\u00c9\u00ae"]"#, "", "café|NESCAFÉ®")[0],
        Remark::Repaired
    );
}
