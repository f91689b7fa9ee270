//! One sorting function for all lists that are short or rarely sorted. Every tab downloads the standard one once for each type.

use std::cmp::Ordering;

/// A stable sort.
pub(crate) fn sort_by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    let order = order_of(items.len(), &|one, other| key(&items[one]).cmp(&key(&items[other])));
    for_each_swap(order, &mut |one, other| items.swap(one, other));
}

pub(crate) fn sort<T: Ord + Copy>(items: &mut [T]) {
    sort_by_key(items, |item| *item);
}

#[inline(never)]
fn order_of(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut order = Vec::from_iter(0..len);
    order.sort_unstable_by(|one, other| compare(*one, *other).then(one.cmp(other)));
    order
}

/// Follows each cycle of the permutation. `order` has the old position of each item.
#[inline(never)]
fn for_each_swap(mut order: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..order.len() {
        let mut at = start;
        while order[at] != start {
            let source = std::mem::replace(&mut order[at], at);
            swap(at, source);
            at = source;
        }
        order[at] = at;
    }
}

#[cfg(test)]
mod tests {
    use base::rng::Rng;

    #[test]
    fn it_sorts_like_the_standard_library() {
        let mut rng = Rng::from_u64(1);
        for len in 0..100 {
            let mut items: Vec<(u64, usize)> = (0..len).map(|at| (rng.below(10), at)).collect();
            let mut expected = items.clone();
            expected.sort_by_key(|(key, _)| *key);
            super::sort_by_key(&mut items, |(key, _)| *key);
            assert_eq!(items, expected);
        }
    }
}
