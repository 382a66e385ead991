//! The functions of internals.c.

use crate::host;
use rquickjs::{function::Func, qjs, qjs::JSValue, CString, Ctx, Error, Object, Result, Value};
use std::{cell::OnceCell, ffi::CStr, ptr, slice};

mod c {
    use rquickjs::qjs::{JSContext, JSValue};

    // The outcomes of write_json.
    pub const WRITTEN: i32 = 0;
    pub const OMITTED: i32 = 1;

    unsafe extern "C" {
        pub fn out_of_memory() -> !;
        pub fn start_region(size: usize);
        pub fn create_built_ins(ctx: *mut JSContext);
        pub fn track_rejections(ctx: *mut JSContext);
        pub fn throw_unhandled_rejection(ctx: *mut JSContext) -> bool;
        pub fn run_jobs(ctx: *mut JSContext) -> bool;
        pub fn read_json(ctx: *mut JSContext, json: *const u8) -> JSValue;
        pub fn read_event(ctx: *mut JSContext, json: *const u8, spans: *const u8, count: usize) -> JSValue;
        pub fn read_exact_number(ctx: *mut JSContext, text: *const u8) -> JSValue;
        pub fn write_json(ctx: *mut JSContext, value: JSValue, json: *mut *const u8, length: *mut usize) -> i32;
        pub fn has_complete_events(result: JSValue) -> bool;
        pub fn big_int_to_json(ctx: *mut JSContext, this: JSValue, argc: i32, argv: *mut JSValue) -> JSValue;
        pub fn stringify_compact(ctx: *mut JSContext, this: JSValue, argc: i32, argv: *mut JSValue) -> JSValue;
        pub fn date_to_iso_string(ctx: *mut JSContext, this: JSValue, argc: i32, argv: *mut JSValue) -> JSValue;
    }
}

/// Places the next allocations of QuickJS side by side, up to this many bytes.
pub fn start_region(size: usize) {
    unsafe { c::start_region(size) }
}

/// Creates the built-in functions that QuickJS would create at their first use.
pub fn create_built_ins(ctx: &Ctx) {
    unsafe { c::create_built_ins(ctx.as_raw().as_ptr()) }
}

/// Starts to record rejected promises for `check_rejections`.
pub fn track_rejections(ctx: &Ctx) {
    unsafe { c::track_rejections(ctx.as_raw().as_ptr()) }
}

/// Fails with the reason of the first rejected promise that still has no handler.
pub fn check_rejections(ctx: &Ctx) -> Result<()> {
    match unsafe { c::throw_unhandled_rejection(ctx.as_raw().as_ptr()) } {
        true => Err(Error::Exception),
        false => Ok(()),
    }
}

/// Runs all asynchronous code that can continue, whether or not anything awaits it.
pub fn run_jobs(ctx: &Ctx) -> Result<()> {
    match unsafe { c::run_jobs(ctx.as_raw().as_ptr()) } {
        true => Ok(()),
        false => Err(Error::Exception),
    }
}

/// Adds the functions that prelude.js needs.
pub fn add_functions<'js>(to: &Object<'js>) -> Result<()> {
    let ctx = to.ctx();
    // SAFETY: the new function belongs to ctx.
    let native = |function: qjs::JSCFunction, name: &CStr| unsafe {
        let kind = qjs::JSCFunctionEnum_JS_CFUNC_generic;
        checked(ctx, qjs::JS_NewCFunction2(ctx.as_raw().as_ptr(), function, name.as_ptr(), 0, kind, 0))
    };
    to.set("config", native(Some(read_config), c"get config")?)?;
    to.set("bigIntToJSON", native(Some(c::big_int_to_json), c"toJSON")?)?;
    to.set("dateToISOString", native(Some(c::date_to_iso_string), c"toISOString")?)?;
    to.set("stringifyCompact", native(Some(c::stringify_compact), c"stringify")?)?;
    to.set("exactNumber", Func::from(exact_number))?;
    to.set("hasLongNumber", Func::from(has_long_number))
}

/// The size of one span in the host's outline, and of the longest outline.
const SPAN_BYTES: usize = 8;
const MAX_OUTLINE: usize = 1024 * SPAN_BYTES;

/// Returns the host's input, which has this length, as a value.
pub fn read_event<'js>(ctx: &Ctx<'js>, length: usize) -> Value<'js> {
    let raw = ctx.as_raw().as_ptr();
    // SAFETY: the input is canonical JSON, and its buffer is never freed.
    unsafe {
        let json = buffer(raw, length);
        host::copy_input(json);
        let spans = fetch(raw, (length / 4).min(MAX_OUTLINE), host::copy_outline).unwrap_or_default();
        Value::from_raw(ctx.clone(), c::read_event(raw, json.as_ptr(), spans.as_ptr(), spans.len() / SPAN_BYTES))
    }
}

/// The getter of `ctx.config`. It returns a new object each time.
unsafe extern "C" fn read_config(ctx: *mut qjs::JSContext, _: JSValue, _: i32, _: *mut JSValue) -> JSValue {
    thread_local!(static JSON: OnceCell<*const u8> = const { OnceCell::new() });
    // SAFETY: QuickJS passes a live context, and the host's configuration is canonical JSON that a NUL follows.
    unsafe {
        let json = || fetch(ctx, 256, host::copy_config).map_or(c"{}".as_ptr().cast(), <[u8]>::as_ptr);
        c::read_json(ctx, JSON.with(|known| *known.get_or_init(json)))
    }
}

/// Returns a value of the host in a `buffer`, if there is one. It probably fits into the given capacity.
unsafe fn fetch(
    ctx: *mut qjs::JSContext,
    capacity: usize,
    copy: fn(&mut [u8]) -> Option<usize>,
) -> Option<&'static [u8]> {
    // SAFETY: the caller passes a live context.
    let allocate = |length| unsafe { buffer(ctx, length) };

    let mut value = allocate(capacity);
    let length = copy(value)?;
    if length > value.len() {
        value = allocate(length);
        copy(value);
    }

    // SAFETY: a buffer has room for a NUL after its end.
    unsafe { value.as_mut_ptr().add(length).write(0) };
    Some(&value[..length])
}

/// Returns memory that a NUL follows, and that stays until the end of the call.
unsafe fn buffer(ctx: *mut qjs::JSContext, length: usize) -> &'static mut [u8] {
    // SAFETY: the caller passes a live context. The block is longer than the slice, and is never freed.
    unsafe {
        let start = qjs::js_malloc(ctx, (length + 8) as _).cast::<u8>();
        if start.is_null() {
            c::out_of_memory()
        }
        start.add(length).write(0);
        slice::from_raw_parts_mut(start, length)
    }
}

/// Returns the JSON of a value, which has about this length, or None if JSON can't represent the value.
pub fn write(value: &Value, mut length: usize) -> Result<Option<&'static [u8]>> {
    let mut json = ptr::null();
    // SAFETY: the writer's buffer is never freed.
    match unsafe { c::write_json(value.ctx().as_raw().as_ptr(), value.as_raw(), &mut json, &mut length) } {
        c::WRITTEN => Ok(Some(unsafe { slice::from_raw_parts(json, length) })),
        c::OMITTED => Ok(None),
        _ => Err(Error::Exception),
    }
}

/// Reports whether a result lists events that all have their data.
pub fn has_complete_events(result: &Value) -> bool {
    unsafe { c::has_complete_events(result.as_raw()) }
}

/// Returns the value that a number has in an event. JSON.parse has checked its syntax.
fn exact_number<'js>(ctx: Ctx<'js>, text: CString<'js>) -> Result<Value<'js>> {
    // SAFETY: a NUL follows the text, and the new value belongs to ctx.
    unsafe { checked(&ctx, c::read_exact_number(ctx.as_raw().as_ptr(), text.as_ptr().cast())) }
}

unsafe fn checked<'js>(ctx: &Ctx<'js>, value: JSValue) -> Result<Value<'js>> {
    // SAFETY: the caller passes a value that it owns and that belongs to ctx.
    unsafe {
        match qjs::JS_IsException(value) {
            true => Err(Error::Exception),
            false => Ok(Value::from_raw(ctx.clone(), value)),
        }
    }
}

/// Reports whether a text may contain a number that a double can't represent: 16 digits, or an exponent of three.
fn has_long_number(text: CString) -> bool {
    let (mut length, mut exponent) = (0, 0);
    text.as_bytes().iter().any(|c| {
        (length, exponent) = match c {
            b'0'..=b'9' | b'.' | b'+' | b'-' => (length + 1, exponent + u8::from(exponent > 0)),
            b'e' | b'E' => (length + 1, exponent + 1),
            _ => (0, 0),
        };
        length > 15 || exponent > 3
    })
}
