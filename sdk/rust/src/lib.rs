//! Write edgerelay plugins in Rust, ABI v1. Without dependencies; add serde_json to yours if you like.
//! Enable its features `preserve_order` and `arbitrary_precision`, or else it sorts keys and rounds large numbers.
//!
//! ```ignore
//! edgerelay_plugin::plugin!(transform);
//!
//! fn transform(event: &Event) -> Result<Outcome, String> {
//!     match json::get(event.data()?, "status") {
//!         Some("\"draft\"") => Ok(Outcome::Drop("a draft".into())),
//!         _ => Ok(Outcome::Unchanged),
//!     }
//! }
//! ```
//!
//! A call sees nothing of the ones before: what it leaves in statics is gone.

pub mod json;

/// What becomes of the event. An `Err` ends in an error, and the webhook's on_error says what follows.
pub enum Outcome {
    /// The body is delivered as it is.
    Unchanged,
    /// This JSON value is delivered instead.
    Deliver(String),
    /// Nothing is delivered; the log says why.
    Drop(String),
}

/// The text in the result of [`deliver_raw`]. It is not JSON. A new variant would break a plugin's `match`.
const RAW: &str = "\0raw";

/// What would be delivered: `{"id","event","created_at","data"}`, or any JSON value that an earlier plugin of the chain made of it.
pub struct Event {
    pub body: String,
}

impl Event {
    /// The body's data, as JSON.
    pub fn data(&self) -> Result<&str, String> {
        json::get(&self.body, "data")
            .ok_or_else(|| "the body is no event with data: an earlier plugin reshaped it".into())
    }

    /// The body with this JSON as its data. A body without data is replaced as a whole.
    pub fn with_data(&self, data: &str) -> String {
        let old = json::get(&self.body, "data").unwrap_or(&self.body);
        let start = old.as_ptr() as usize - self.body.as_ptr() as usize;
        [&self.body[..start], data, &self.body[start + old.len()..]].concat()
    }
}

mod host {
    #[link(wasm_import_module = "edgerelay")]
    unsafe extern "C" {
        pub fn input(at: *mut u8, cap: usize) -> i32;
        pub fn output(at: *const u8, len: usize);
        pub fn config(key: *const u8, key_len: usize, at: *mut u8, cap: usize) -> i32;
        pub fn meta(key: *const u8, key_len: usize, at: *mut u8, cap: usize) -> i32;
        pub fn header_get(key: *const u8, key_len: usize, at: *mut u8, cap: usize) -> i32;
        pub fn header_set(key: *const u8, key_len: usize, at: *const u8, len: usize) -> i32;
        pub fn log(level: i32, at: *const u8, len: usize);
        pub fn fail(at: *const u8, len: usize);
        pub fn output_raw(kind: *const u8, kind_len: usize, at: *const u8, len: usize) -> i32;
        pub fn method_set(at: *const u8, len: usize) -> i32;
        pub fn path_set(at: *const u8, len: usize) -> i32;
        pub fn hash(algorithm: i32, at: *const u8, len: usize, out: *mut u8, cap: usize) -> i32;
        pub fn hmac(
            algorithm: i32,
            key: *const u8,
            key_len: usize,
            at: *const u8,
            len: usize,
            out: *mut u8,
            cap: usize,
        ) -> i32;
        pub fn attempt_at() -> i64;
    }
}

/// Calls `get` with room for `cap` bytes, and once more where that was too small.
fn read(mut cap: usize, get: impl Fn(*mut u8, usize) -> i32) -> Option<String> {
    loop {
        let mut bytes = vec![0; cap];
        let len = usize::try_from(get(bytes.as_mut_ptr(), cap)).ok()?;
        if len <= cap {
            bytes.truncate(len);
            return String::from_utf8(bytes).ok();
        }
        cap = len;
    }
}

/// Calls `get` for a key.
fn look_up(
    get: unsafe extern "C" fn(*const u8, usize, *mut u8, usize) -> i32,
    key: &str,
) -> Option<String> {
    read(256, |at, cap| unsafe {
        get(key.as_ptr(), key.len(), at, cap)
    })
}

/// A top-level key of the webhook's config for this plugin, as JSON; all of it for `""`.
/// A string keeps its quotes: see [`config_text`].
pub fn config(key: &str) -> Option<String> {
    look_up(host::config, key)
}

/// A string in the config, as plain text. `None` if the key is missing or its value is not a string.
pub fn config_text(key: &str) -> Option<String> {
    json::text(&config(key)?)
}

/// Plain text: event.id event.type event.created_at webhook.id webhook.name store plugin.version.
/// event.ordering_key, event.customer and event.channels (with commas between them) are empty if the event has none.
pub fn meta(key: &str) -> Option<String> {
    look_up(host::meta, key)
}

/// A header of the delivery.
pub fn header(name: &str) -> Option<String> {
    look_up(host::header_get, name)
}

/// Sets a header of the delivery; false: it is refused.
pub fn set_header(name: &str, value: &str) -> bool {
    unsafe { host::header_set(name.as_ptr(), name.len(), value.as_ptr(), value.len()) == 0 }
}

/// Delivers these bytes with a Content-Type such as `application/xml`, if the plugin returns the result.
/// Only the last plugin of a chain may do so.
pub fn deliver_raw(content_type: &str, body: impl AsRef<[u8]>) -> Result<Outcome, String> {
    let (kind, body) = (content_type, body.as_ref());
    match unsafe { host::output_raw(kind.as_ptr(), kind.len(), body.as_ptr(), body.len()) } {
        0 => Ok(Outcome::Deliver(RAW.into())),
        _ => Err("the content type is not a media type, such as application/xml".into()),
    }
}

/// Sets the method of the request: GET, POST, PUT, PATCH or DELETE; false: it is refused.
#[must_use]
pub fn set_method(method: &str) -> bool {
    unsafe { host::method_set(method.as_ptr(), method.len()) == 0 }
}

/// Adds a path, a query or both to the webhook's URL, such as `/orders/4711?v=2`; false: it is refused.
#[must_use]
pub fn set_path(path: &str) -> bool {
    unsafe { host::path_set(path.as_ptr(), path.len()) == 0 }
}

/// The SHA-256 digest of `data`.
pub fn sha256(data: impl AsRef<[u8]>) -> [u8; 32] {
    let (data, mut sum) = (data.as_ref(), [0; 32]);
    unsafe { host::hash(256, data.as_ptr(), data.len(), sum.as_mut_ptr(), 32) };
    sum
}

/// The HMAC-SHA-256 of `data`.
pub fn hmac_sha256(key: impl AsRef<[u8]>, data: impl AsRef<[u8]>) -> [u8; 32] {
    let (key, data, mut sum) = (key.as_ref(), data.as_ref(), [0; 32]);
    let (at, len, out) = (data.as_ptr(), data.len(), sum.as_mut_ptr());
    unsafe { host::hmac(256, key.as_ptr(), key.len(), at, len, out, 32) };
    sum
}

/// The time of this attempt in Unix milliseconds. It changes with every retry.
pub fn attempt_at() -> i64 {
    unsafe { host::attempt_at() }
}

/// How much a line of [`log`] matters.
pub enum Level {
    Debug,
    Info,
    Warn,
    Error,
}

/// Writes a line that is shown with the delivery.
pub fn log(level: Level, line: &str) {
    unsafe { host::log(level as i32, line.as_ptr(), line.len()) }
}

/// Exports a function, `fn(&Event) -> Result<Outcome, String>`, as the plugin.
#[macro_export]
macro_rules! plugin {
    ($transform:path) => {
        #[unsafe(export_name = "edgerelay_abi_v1")]
        pub extern "C" fn edgerelay_abi() {}
        #[unsafe(export_name = "init")]
        pub extern "C" fn edgerelay_init() -> i32 {
            $crate::init()
        }
        #[unsafe(export_name = "transform")]
        pub extern "C" fn edgerelay_transform(len: usize) -> i32 {
            $crate::call(len, $transform)
        }
    };
}

/// Takes the memory that most calls need before the first of them, for an instance that grows in a call is not used again.
#[doc(hidden)]
pub fn init() -> i32 {
    std::panic::set_hook(Box::new(|panic| log(Level::Error, &panic.to_string())));
    drop(Vec::<u8>::with_capacity(256 << 10));
    0
}

#[doc(hidden)]
pub fn call(len: usize, transform: fn(&Event) -> Result<Outcome, String>) -> i32 {
    let body = read(len, |at, cap| unsafe { host::input(at, cap) }).unwrap_or_default();
    let (code, reason) = match transform(&Event { body }) {
        Ok(Outcome::Unchanged) => return 0,
        Ok(Outcome::Deliver(json)) if json == RAW => return 1,
        Ok(Outcome::Deliver(json)) => {
            unsafe { host::output(json.as_ptr(), json.len()) }
            return 1;
        }
        Ok(Outcome::Drop(reason)) => (2, reason),
        Err(reason) => (3, reason),
    };
    unsafe { host::fail(reason.as_ptr(), reason.len()) }
    code
}
