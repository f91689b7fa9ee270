//! Lists of lemmas or frequencies. The room stores them, so that links to answers keep working.

use super::controller::{Controller, describe};
use super::model::Model;
use crate::page::browser::reading::{Found, InputFile, Plain, Reading};
use bridge::UploadOptions;
use bridge::files::Choice;
use catalogue::{Fields, Placement, Upload};
use node::state_machine::Retention;

/// The id and name of each list, without those that a command has sent for one question.
pub fn stored(model: &Model) -> impl Iterator<Item = [String; 2]> {
    let kept = model.word_lists.values().filter(|list| list.expires_at.is_none());
    kept.map(|list| [list.id.to_string(), list.word_list().unwrap_or_default().to_owned()])
}

pub fn name_of(model: &Model, id: &str) -> Option<String> {
    stored(model).find_map(|[other, name]| (other == id).then_some(name))
}

pub async fn store(controller: &Controller, mut file: InputFile) -> Result<String, String> {
    let sheet = questions::sheet_of_list(&file.name).map(str::to_owned);
    file.choice = serde_json::to_string(&Choice { sheet, ..Choice::default() }).ok();
    let mut reading = Reading::default();
    let found = reading.read(&file, Plain::Other(file.blob.clone()?), &controller.build_notice()).await;
    let content = match <[_; 1]>::try_from(found) {
        Ok([Found::Text((_, content))]) => content,
        Ok([Found::Refused(why)]) => return Err(api::one_line(&why.message, &why.hint)),
        _ => return Err("it is not a single list".to_owned()),
    };

    let details =
        Upload { word_list: Some(file.name.clone()), ..Upload::new(Placement::ALONE, Fields::new()) };
    let options = UploadOptions {
        id: None,
        name: file.name,
        retention: Retention::Keep,
        origin: None,
        details: Some(Box::new(details)),
    };
    let client = controller.client().ok_or("this link is view-only")?;
    let uploaded = client.upload(content, options, |_| {}).await.map_err(|error| describe(&error))?;
    Ok(uploaded.map_err(|_| "the list was not stored")?.document.id.to_string())
}
