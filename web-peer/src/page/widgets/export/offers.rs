//! What the answer on show offers for download and for saving. It is no context, whose every change would render the answers again.

use base::ids::DocumentId;
use bridge::files::OwnedSheet;
use serde::{Deserialize, Serialize};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;
use yew::prelude::*;

thread_local! {
    static OFFERS: RefCell<BTreeMap<u32, OfferProps>> = const { RefCell::new(BTreeMap::new()) };
    static LISTENERS: RefCell<BTreeMap<u32, Callback<()>>> = const { RefCell::new(BTreeMap::new()) };
    static NEXT_KEY: Cell<u32> = const { Cell::new(0) };
}

/// Where a hit is.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Quotation {
    pub text: DocumentId,
    /// In bytes.
    pub hit: Range<u64>,
}

/// What a saved answer keeps of a table or chart.
#[derive(Clone, PartialEq)]
pub enum Offered {
    Table { name: String, sheet: Callback<(), OwnedSheet> },
    Picture { title: String, caption: String, chart: Html },
    Quotations(Rc<Vec<Quotation>>),
}

#[derive(Clone, PartialEq, Properties)]
pub(super) struct OfferProps {
    /// Its row in the menu.
    pub children: Html,
    #[prop_or_default]
    pub kept: Option<Offered>,
}

#[hook]
fn use_key() -> u32 {
    *use_memo((), |()| NEXT_KEY.replace(NEXT_KEY.get() + 1))
}

fn notify() {
    LISTENERS.with_borrow(Clone::clone).values().for_each(|listener| listener.emit(()));
}

/// Shows its children in the menu instead of here.
#[component]
pub(super) fn Offer(props: &OfferProps) -> Html {
    let key = use_key();
    use_effect_with(props.clone(), move |offer| {
        OFFERS.with_borrow_mut(|offers| offers.insert(key, offer.clone()));
        notify();
        move || {
            OFFERS.with_borrow_mut(|offers| offers.remove(&key));
            notify();
        }
    });
    Html::default()
}

/// All offers by their keys. The component is rendered again when they change.
#[hook]
pub(super) fn use_offers() -> BTreeMap<u32, OfferProps> {
    let key = use_key();
    let update = use_force_update();
    use_effect_with((), move |()| {
        update.force_update();
        LISTENERS.with_borrow_mut(|all| all.insert(key, Callback::from(move |()| update.force_update())));
        move || _ = LISTENERS.with_borrow_mut(|all| all.remove(&key))
    });
    OFFERS.with_borrow(Clone::clone)
}

#[hook]
pub fn use_offered() -> Vec<Offered> {
    let offers = use_offers();
    offers.into_values().filter_map(|offer| offer.kept).collect()
}
