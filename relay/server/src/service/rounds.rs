//! Rounds of hand-ins, which the catalogue keeps. See `docs/decisions/0018-hand-ins.md`.

use super::files::{PIECES_WAITING, feed};
use super::upload::About;
use super::{ServiceResult, request_error, unpack};
use crate::driver::NodeHandle;
use crate::intake::{self, Event, Kind, Task, Unreadable};
use api::{HAND_IN_BYTES_MAX, HandInView, HandedIn, ROUND_FIELD};
use bytes::Bytes;
use catalogue::{Answer, Edit, Placement, Pupil, Query, Rights, Round, RoundKey, RoundState, Upload};
use futures_util::stream;
use node::api::{ErrorCode, RequestError};
use node::state_machine::{Origin, Retention};
use questions::fields::{ValueKey, normalised, value_of};
use tokio::sync::mpsc;

/// The text of a file that is handed in. It is read whole, so that one which is refused never counts.
pub(crate) struct HandIn {
    pieces: Vec<Bytes>,
    origin: Origin,
    labels: Option<Bytes>,
}

impl HandIn {
    /// `None` if it is a file after all. A reader might take a dialogue for a transcript, or a list for a table.
    pub fn typed(content: &Bytes) -> Option<HandIn> {
        let is_document = [&b"%PDF-"[..], br"{\rtf"].iter().any(|start| content.starts_with(start));
        let is_text = str::from_utf8(content).is_ok_and(|text| !text.contains('\0')) && !is_document;
        let about = texts::Metadata::default();
        is_text.then_some(HandIn {
            pieces: vec![content.clone()],
            origin: uploads::origin_of(Kind::Plain, &about),
            labels: None,
        })
    }

    fn is_empty(&self) -> bool {
        self.pieces.iter().all(|piece| piece.trim_ascii().is_empty())
    }
}

/// Equal texts of different rounds must not pass for copies, so their names begin with the round's.
fn folder_of(round: &Round) -> String {
    format!("{}/", round.name)
}

impl NodeHandle {
    /// By their numbers.
    pub(crate) async fn rounds(&self) -> ServiceResult<Vec<Round>> {
        unpack!(self.read_catalogue(Query::Rounds).await?, Answer::Rounds(rounds) => rounds)
    }

    pub(crate) async fn round(&self, number: u32) -> ServiceResult<Round> {
        let round = self.rounds().await?.into_iter().find(|round| round.number == number);
        round.ok_or_else(|| request_error(ErrorCode::NotFound, "there is no such round", "check the link"))
    }

    pub(crate) async fn open_round(&self, name: &str, key: RoundKey) -> ServiceResult<Round> {
        // A selection by the field `round` must tell its texts from all others.
        let name = normalised(name);
        let rounds = self.rounds().await?;
        let listed = self.catalogue().await?;
        let labels = listed.fields.values().filter_map(|fields| value_of(fields, ROUND_FIELD));
        if rounds
            .iter()
            .map(|other| &other.name)
            .chain(labels)
            .any(|taken| ValueKey::of(&normalised(taken)) == ValueKey::of(&name))
        {
            let message = format!("there is a round called \"{name}\"");
            return Err(request_error(ErrorCode::Conflict, message, "choose another name"));
        }
        self.change_round(Edit::OpenRound { name, key }).await
    }

    pub(crate) async fn change_round(&self, edit: Edit) -> ServiceResult<Round> {
        self.edit(edit, Rights::All).await?.round.ok_or_else(super::unexpected_reply)
    }

    /// All that a pupil may learn of a round. Without a `pupil`, no text is the own one.
    pub(crate) async fn hand_ins(&self, round: &Round, pupil: Option<&Pupil>) -> ServiceResult<HandInView> {
        let answer = self.read_catalogue(Query::HandIns { round: round.number }).await?;
        let mut texts = unpack!(answer, Answer::HandIns(texts) => texts)?;
        let view = |text: catalogue::HandIn| HandedIn {
            id: text.id,
            title: text.name.strip_prefix(&folder_of(round)).unwrap_or(&text.name).to_owned(),
            author: text.author,
            added_at: text.added_at,
        };

        let own = pupil.and_then(|pupil| catalogue::HandIn::position_of(pupil, &texts));
        let own = own.map(|at| view(texts.remove(at)));

        texts.sort_by_key(|text| (text.added_at, text.id));
        let mut others = Vec::new();
        if round.state == RoundState::Revealed {
            others.extend(texts.into_iter().map(view));
            others.sort_by_cached_key(|text| super::sort_key(&text.author));
        }
        Ok(HandInView {
            name: round.name.clone(),
            state: crate::api::view::round_state(round.state),
            own,
            others,
        })
    }

    /// Extracts the only text of a file.
    pub(crate) async fn read_hand_in<E: From<RequestError> + From<Unreadable>>(
        &self,
        name: String,
        file: Bytes,
    ) -> Result<HandIn, E> {
        let _reader = self.take_reader()?;
        let (sender, source) = mpsc::channel(PIECES_WAITING);
        let mut events = intake::extract(name, source, Task::default());
        let read = async {
            let mut pieces = Vec::new();
            let mut bytes = 0;
            let mut origin = None;
            let mut labels = None;
            while let Some(event) = events.recv().await {
                match event {
                    Event::Begin { .. } if origin.is_some() => {
                        return Err(request_error(
                            ErrorCode::BadRequest,
                            "this file has several texts",
                            "hand in one document",
                        )
                        .into());
                    }
                    Event::Text(piece) => {
                        bytes += piece.len() as u64;
                        pieces.push(piece);
                    }
                    Event::End(about) => (origin, labels) = (Some(about.origin), about.labels),
                    Event::Failed(why) | Event::Refused { why, .. } => return Err(why.into()),
                    Event::Begin { .. } | Event::Preview(_) | Event::Rows(_) => {}
                }
                if bytes > HAND_IN_BYTES_MAX {
                    let message =
                        format!("the text of a hand-in has at most {} MiB", HAND_IN_BYTES_MAX >> 20);
                    return Err(request_error(ErrorCode::TooLarge, message, "hand in a shorter one").into());
                }
            }
            Ok(HandIn { pieces, origin: origin.ok_or_else(empty)?, labels })
        };
        tokio::select! {
            text = read => text,
            Err(never) = feed(stream::iter([Ok(file)]), sender) => Err(never),
        }
    }

    /// The pupil's earlier text becomes a version of it.
    pub(crate) async fn hand_in(
        &self,
        round: &Round,
        pupil: Pupil,
        title: &str,
        text: HandIn,
    ) -> ServiceResult<()> {
        if text.is_empty() {
            return Err(empty());
        }

        let mut upload = Upload::new(Placement::HandIn { round: round.number, pupil }, Default::default());
        upload.labels.clone_from(&text.labels);
        let about =
            || About { origin: Some(text.origin.clone()), details: Some((upload.clone(), Rights::All)) };
        let content = stream::iter(text.pieces.clone().into_iter().map(ServiceResult::Ok));
        self.store_text(folder_of(round) + title, Retention::Keep, None, content, about).await.map(drop)
    }
}

fn empty() -> RequestError {
    request_error(ErrorCode::BadRequest, "this text is empty", "choose another file, or paste the text")
}
