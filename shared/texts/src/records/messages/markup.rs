//! The codes that Slack and Discord put into a message, in every form of their exports.

/// The names of Slack's emoji have up to 100 characters.
const SHORTCODE_BYTES_MAX: usize = 100;
/// Discord's ids have 17 digits and more. Shorter ones may be something else in a table that is not known to be a chat.
const ID_DIGITS_MIN: usize = 15;

/// The visible text of the code between `<` and `>`. A bare id has no word. Outside a chat, only unmistakable codes are understood.
pub fn shown(code: &str, is_chat: bool) -> Option<String> {
    let (target, label) = code.split_once('|').map_or((code, None), |(target, label)| (target, Some(label)));
    let (sign, id) = target.split_at_checked(1)?;

    let digits = target.len() - target.trim_end_matches(|digit: char| digit.is_ascii_digit()).len();
    let is_discord = (matches!(sign, "@" | "#" | ":") || target.starts_with("a:"))
        && digits >= if is_chat { 1 } else { ID_DIGITS_MIN }
        && !target.contains(' ');
    let is_slack = matches!(sign, "@" | "#")
        && id.starts_with(['U', 'W', 'C', 'G', 'B'])
        && id.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
        && (is_chat || id.len() > 8 && id.contains(char::is_numeric));
    let is_time =
        target.strip_prefix("t:").is_some_and(|time| time.bytes().take_while(u8::is_ascii_digit).count() > 8);
    let is_link = ["http://", "https://", "mailto:"].iter().any(|scheme| target.starts_with(scheme));

    match label {
        Some(label) if is_slack => Some(format!("{sign}{label}")),
        Some(label) if is_link || is_chat && sign == "!" => Some(label.to_owned()),
        None if is_discord || is_slack || is_time => Some(" ".to_owned()),
        None if matches!(code, "!here" | "!channel" | "!everyone") => Some(format!("@{id}")),
        None if is_chat && is_link => Some(code.to_owned()),
        None if is_chat && target.starts_with("!subteam^") => Some(" ".to_owned()),
        _ => None,
    }
}

/// The length of an emoji such as `:wave:` at the start of `rest`. `before` is the text since the previous code, which rules out
/// `10:30:00` and `std::vector::new`.
pub fn shortcode_bytes(before: &str, rest: &str) -> Option<usize> {
    let name = &rest.as_bytes()[1..];
    let is_letter = |byte: &&u8| byte.is_ascii_alphanumeric() || b"_+-'".contains(byte);
    let length = name.iter().take(SHORTCODE_BYTES_MAX).take_while(is_letter).count();
    let is_inside_word = before.ends_with(|letter: char| letter.is_ascii_alphanumeric() || letter == ':');
    (length > 0 && name.get(length) == Some(&b':') && !is_inside_word).then_some(length + 2)
}

/// Whether a table with these columns is the export of a chat: by DiscordChatExporter, by Discord, or made from Slack's JSON.
pub fn is_chat_table(names: &[String]) -> bool {
    let has = |wanted: &&str| names.iter().any(|name| name == wanted);
    [&["Author", "Content", "Attachments"][..], &["Timestamp", "Contents"], &["ts", "user", "text"]]
        .iter()
        .any(|all| all.iter().all(has))
}
