//! Sorts names as servers do (`search::collation`), but with the browser's own copy of ICU, which saves a large download.

use js_sys::{Array, Intl, Object, Reflect};
use wasm_bindgen::JsValue;

/// A stable sort. Each comparison calls the browser, so it helps if the items are nearly sorted.
pub fn sort_by_name<T: Clone>(items: &mut [T], name: fn(&T) -> &str) {
    let order = order(&items.iter().map(name).map(JsValue::from_str).collect::<Vec<_>>());
    let sorted: Vec<T> = order.into_iter().map(|at| items[at].clone()).collect();
    items.clone_from_slice(&sorted);
}

fn order(names: &[JsValue]) -> Vec<usize> {
    let options = Object::new();
    _ = Reflect::set(&options, &"numeric".into(), &JsValue::TRUE);
    // English has the root order. The tag "und" would select the user's language.
    let compare = Intl::Collator::new(&Array::of1(&"en".into()), &options).compare();
    let mut order: Vec<usize> = (0..names.len()).collect();
    order.sort_by(|one, other| {
        let sign = compare.call2(&JsValue::NULL, &names[*one], &names[*other]);
        sign.ok().and_then(|sign| sign.as_f64()).unwrap_or_default().total_cmp(&0.0)
    });
    order
}

#[cfg(test)]
mod tests {
    #[wasm_bindgen_test::wasm_bindgen_test]
    fn names_sort_by_letters_and_by_the_values_of_their_numbers() {
        let mut names = ["Zola", "part 10", "Émile", "part 2", "austen"];
        super::sort_by_name(&mut names, |name| name);
        assert_eq!(names, ["austen", "Émile", "part 2", "part 10", "Zola"]);
    }
}
