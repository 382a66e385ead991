//! The native half of web.js: URLs, forms, UTF-8, hashes, signatures and random bytes.

use crate::host;
use rquickjs::{function::Func, Ctx, Object, Result, TypedArray, Value};
use url::{form_urlencoded, quirks, Url};

pub type Bytes<'js> = TypedArray<'js, u8>;

/// Returns the content of an array. The caller must not run JavaScript while it uses the slice.
pub fn bytes<'a>(array: &'a Bytes) -> &'a [u8] {
    // SAFETY: only JavaScript could change or detach the buffer.
    unsafe { array.as_bytes() }.unwrap_or_default()
}

/// Returns the parameter of web.js.
pub fn functions<'js>(ctx: &Ctx<'js>) -> Result<Object<'js>> {
    let functions = Object::new(ctx.clone())?;
    functions.set("parseURL", Func::from(parse_url))?;
    functions.set("changeURL", Func::from(change_url))?;
    functions.set("parseForm", Func::from(parse_form))?;
    functions.set("escapeForm", Func::from(escape_form))?;
    functions.set("encode", Func::from(|ctx: Ctx<'js>, text: String| Bytes::new_copy(ctx, text)))?;
    functions.set("decode", Func::from(decode))?;
    functions.set("unfinished", Func::from(unfinished))?;
    functions.set("digest", Func::from(digest))?;
    functions.set("subtle", Func::from(subtle))?;
    functions.set("random", Func::from(random))?;
    Ok(functions)
}

/// Returns the parts of a URL in the order of `parts` in web.js.
fn parts(url: &Url) -> Vec<String> {
    use quirks::*;
    let getters = [href, protocol, username, password, host, hostname, port, pathname, search, hash];
    getters.iter().map(|get| get(url).to_owned()).chain([origin(url)]).collect()
}

fn parse_url(text: String, base: Option<String>) -> Option<Vec<String>> {
    let base = base.as_deref().map(Url::parse).transpose().ok()?;
    Some(parts(&Url::options().base_url(base.as_ref()).parse(&text).ok()?))
}

/// Sets one part of a URL. As the standard says, a value that is not valid changes nothing.
fn change_url(href: String, part: String, value: String) -> Option<Vec<String>> {
    let url = &mut Url::parse(&href).ok()?;
    let _ = match part.as_str() {
        "protocol" => quirks::set_protocol(url, &value),
        "username" => quirks::set_username(url, &value),
        "password" => quirks::set_password(url, &value),
        "host" => quirks::set_host(url, &value),
        "hostname" => quirks::set_hostname(url, &value),
        "port" => quirks::set_port(url, &value),
        "pathname" => Ok(quirks::set_pathname(url, &value)),
        "search" => Ok(quirks::set_search(url, &value)),
        _ => Ok(quirks::set_hash(url, &value)),
    };
    Some(parts(url))
}

fn parse_form(text: String) -> Vec<Vec<String>> {
    form_urlencoded::parse(text.as_bytes()).map(|(name, value)| vec![name.into(), value.into()]).collect()
}

fn escape_form(text: String) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect()
}

/// Decodes UTF-8. If it is not valid, the result has replacement characters, or is None if `fatal` is set.
fn decode(array: Bytes, fatal: bool) -> Option<String> {
    let text = String::from_utf8_lossy(bytes(&array));
    (!fatal || text.as_bytes() == bytes(&array)).then(|| text.into_owned())
}

/// Returns the number of bytes at the end that are the start of a character.
fn unfinished(array: Bytes) -> usize {
    let rest = bytes(&array).utf8_chunks().last().map_or(&[][..], |chunk| chunk.invalid());
    match std::str::from_utf8(rest) {
        Err(error) if error.error_len().is_none() => rest.len(),
        _ => 0,
    }
}

fn digest<'js>(ctx: Ctx<'js>, algorithm: i32, key: Option<Bytes>, data: Bytes) -> Result<Bytes<'js>> {
    Bytes::new_copy(ctx, host::digest(algorithm, key.as_ref().map(bytes), bytes(&data)))
}

fn subtle<'js>(ctx: Ctx<'js>, request: String, key: Bytes, data: Bytes, signature: Bytes) -> Result<Value<'js>> {
    ctx.json_parse(host::subtle(&request, bytes(&key), bytes(&data), bytes(&signature)))
}

fn random(ctx: Ctx, length: usize) -> Result<Bytes> {
    let mut random = vec![0; length];
    host::fill_random(&mut random);
    Bytes::new_copy(ctx, random)
}
