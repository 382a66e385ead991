//! Sorts arrays so that equal items get the order that they get in Node.js.
//!
//! Many comparators never return 0, such as `(a, b) => a.id > b.id ? 1 : -1`. The order of equal items then depends on
//! how the engine asks. Node.js always asks whether the later item is less than the earlier one, and QuickJS does not.

use rquickjs::{qjs, Coerced, Error, Function, Object, Result, Value};

/// Sorts the items of an array that come before the first undefined one.
pub fn sort<'js>(array: Object<'js>, length: u32, compare: Function<'js>) -> Result<()> {
    let items = (0..length).map(|i| array.get::<_, Value>(i));
    let items: Vec<_> = items.take_while(|item| !item.as_ref().is_ok_and(Value::is_undefined)).collect::<Result<_>>()?;
    let mut order: Vec<_> = items.iter().collect();
    merge_sort(&mut order, &mut Vec::new(), &compare)?;
    (0u32..).zip(order).try_for_each(|(i, item)| array.set(i, item))
}

/// `left` is room for a copy of the first half.
fn merge_sort<'a, 'js>(items: &mut [&'a Value<'js>], left: &mut Vec<&'a Value<'js>>, compare: &Function) -> Result<()> {
    let middle = items.len() / 2;
    if middle == 0 {
        return Ok(());
    }
    merge_sort(&mut items[..middle], left, compare)?;
    merge_sort(&mut items[middle..], left, compare)?;
    left.clear();
    left.extend(&items[..middle]);
    let mut right = middle;
    for (i, &earlier) in left.iter().enumerate() {
        while right < items.len() && is_less(compare, items[right], earlier)? {
            items[i + right - middle] = items[right];
            right += 1;
        }
        items[i + right - middle] = earlier;
    }
    Ok(())
}

/// Calls the comparator directly, without the conversions of Function::call.
fn is_less(compare: &Function, a: &Value, b: &Value) -> Result<bool> {
    let ctx = compare.ctx();
    let mut pair = [a.as_raw(), b.as_raw()];
    // SAFETY: all values belong to ctx, and the call only borrows them.
    let order = unsafe {
        let order = qjs::JS_Call(ctx.as_raw().as_ptr(), compare.as_raw(), qjs::JS_UNDEFINED, 2, pair.as_mut_ptr());
        Value::from_raw(ctx.clone(), order)
    };
    match order.as_number() {
        Some(order) => Ok(order < 0.0),
        None if order.is_exception() => Err(Error::Exception),
        None => Ok(order.get::<Coerced<f64>>()?.0 < 0.0),
    }
}
