//! Reads and writes plain data as JSON, several times as fast as JSON.parse and JSON.stringify of the engine.

use rquickjs::{qjs, Ctx, Error, Object, Result, Value};
use std::{borrow::Cow, io::Write, ptr, slice};

/// Whole numbers beyond this one, 2^53, are BigInts: see `exact` in prelude.js.
const MAX_EXACT: f64 = (1u64 << 53) as f64;

/// Reports whether a text may contain a number that a double can't represent: 16 digits, or an exponent of three.
pub fn has_long_number(text: rquickjs::CString) -> bool {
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

/// Reads canonical JSON, which the host has checked.
pub struct Reader<'a> {
    ctx: *mut qjs::JSContext,
    json: &'a [u8],
    at: usize,
    unknown: bool,
}

impl<'a> Reader<'a> {
    /// Returns the value of a text, or None if only JSON.parse knows it: it has escaped control characters, or numbers
    /// that are too long for a double.
    pub fn read<'js>(ctx: &Ctx<'js>, json: &'a [u8]) -> Result<Option<Value<'js>>> {
        let mut reader = Reader { ctx: ctx.as_raw().as_ptr(), json, at: 0, unknown: false };
        // SAFETY: the new value belongs to ctx.
        let value = unsafe { reader.value() };
        match unsafe { qjs::JS_IsException(value) } {
            true if reader.unknown => Ok(None),
            true => Err(Error::Exception),
            false => Ok(Some(unsafe { Value::from_raw(ctx.clone(), value) })),
        }
    }

    /// Returns JS_EXCEPTION after an error, or if unknown is set.
    unsafe fn value(&mut self) -> qjs::JSValue {
        let (length, value) = match self.json[self.at] {
            b'{' => return self.object(),
            b'[' => return self.array(),
            b'"' => {
                let text = self.text();
                return match self.unknown {
                    true => qjs::JS_EXCEPTION,
                    false => qjs::JS_NewStringLen(self.ctx, text.as_ptr().cast(), text.len() as qjs::size_t),
                };
            }
            b't' => (4, qjs::JS_TRUE),
            b'f' => (5, qjs::JS_FALSE),
            b'n' => (4, qjs::JS_NULL),
            _ => return self.number(),
        };
        self.at += length;
        value
    }

    unsafe fn object(&mut self) -> qjs::JSValue {
        let object = qjs::JS_NewObject(self.ctx);
        self.at += 1;
        while self.json[self.at] != b'}' {
            self.at += usize::from(self.json[self.at] == b',');
            let key = self.text();
            let atom = self.atom(&key);
            self.at += 1; // the colon
            let value = if self.unknown { qjs::JS_EXCEPTION } else { self.value() };
            let failed = qjs::JS_IsException(value)
                || qjs::JS_DefinePropertyValue(self.ctx, object, atom, value, qjs::JS_PROP_C_W_E as i32) < 0;
            qjs::JS_FreeAtom(self.ctx, atom);
            if failed {
                qjs::JS_FreeValue(self.ctx, object);
                return qjs::JS_EXCEPTION;
            }
        }
        self.at += 1;
        object
    }

    /// JS_NewAtomLen takes other text than ASCII for Latin-1 if such an atom exists.
    unsafe fn atom(&self, key: &[u8]) -> qjs::JSAtom {
        let length = key.len() as qjs::size_t;
        if key.is_ascii() {
            return qjs::JS_NewAtomLen(self.ctx, key.as_ptr().cast(), length);
        }
        let text = qjs::JS_NewStringLen(self.ctx, key.as_ptr().cast(), length);
        let atom = qjs::JS_ValueToAtom(self.ctx, text);
        qjs::JS_FreeValue(self.ctx, text);
        atom
    }

    unsafe fn array(&mut self) -> qjs::JSValue {
        let mut items = Vec::new();
        self.at += 1;
        while self.json[self.at] != b']' {
            self.at += usize::from(self.json[self.at] == b',');
            let item = self.value();
            if qjs::JS_IsException(item) {
                items.into_iter().for_each(|item| qjs::JS_FreeValue(self.ctx, item));
                return item;
            }
            items.push(item);
        }
        self.at += 1;
        qjs::JS_NewArrayFrom(self.ctx, items.len() as i32, items.as_ptr())
    }

    fn text(&mut self) -> Cow<'a, [u8]> {
        let mut text = Cow::Borrowed(&self.json[..0]);
        let mut start = self.at + 1;
        for i in start.. {
            let c = self.json[i];
            if i < start || c != b'"' && c != b'\\' {
                continue;
            }
            match &mut text {
                Cow::Borrowed(text) if c == b'"' => *text = &self.json[start..i],
                text => text.to_mut().extend(&self.json[start..i]),
            }
            if c == b'"' {
                self.at = i + 1;
                break;
            }
            start = i + 2;
            text.to_mut().push(match self.json[i + 1] {
                b'b' => 8,
                b'f' => 12,
                b'n' => b'\n',
                b'r' => b'\r',
                b't' => b'\t',
                b'u' => {
                    self.unknown = true;
                    0
                }
                c => c,
            });
        }
        text
    }

    fn number(&mut self) -> qjs::JSValue {
        let rest = &self.json[self.at..];
        let length = rest.iter().position(|c| b",]}".contains(c)).unwrap_or(rest.len());
        self.at += length;
        let text = std::str::from_utf8(&rest[..length]).unwrap_or_default();
        if length < 10 {
            if let Ok(n) = text.parse() {
                return qjs::JS_MKVAL(qjs::JS_TAG_INT, n);
            }
        }
        match text.parse::<f64>() {
            // Up to 15 digits are always exact.
            Ok(n) if !text.contains('e') && (length <= 15 || n.abs() < MAX_EXACT && n.to_string() == text) => {
                qjs::JS_NewFloat64(n)
            }
            _ => {
                self.unknown = true;
                qjs::JS_EXCEPTION
            }
        }
    }
}

/// Deeper output is refused by the host anyway.
const MAX_DEPTH: u32 = 512;

// Class ids of QuickJS-ng.
const CLASS_OBJECT: u32 = 1;
const CLASS_ARRAY: u32 = 2;

pub struct Writer {
    ctx: *mut qjs::JSContext,
    object_prototype: qjs::JSValue,
    array_prototype: qjs::JSValue,
    json: Vec<u8>,
}

impl Writer {
    /// Returns the JSON of a value, or None if only JSON.stringify knows it: the value contains something other than
    /// objects, arrays, text and numbers, or has a toJSON function.
    pub fn write<'js>(ctx: &Ctx<'js>, prototypes: &[Object<'js>; 2], value: &Value<'js>) -> Result<Option<Vec<u8>>> {
        for prototype in prototypes {
            if prototype.contains_key("toJSON")? {
                return Ok(None);
            }
        }
        let [object_prototype, array_prototype] = prototypes.each_ref().map(|p| p.as_value().as_raw());
        let json = Vec::with_capacity(4 << 10);
        let mut writer = Writer { ctx: ctx.as_raw().as_ptr(), object_prototype, array_prototype, json };
        // SAFETY: the value and the prototypes belong to ctx, and stay alive until the end.
        Ok(unsafe { writer.value(value.as_raw(), 0) }?.then_some(writer.json))
    }

    /// Appends a value, which the caller frees. Returns false if the value is not plain data.
    unsafe fn value(&mut self, value: qjs::JSValue, depth: u32) -> Result<bool> {
        match qjs::JS_VALUE_GET_NORM_TAG(value) {
            qjs::JS_TAG_NULL => self.json.extend(b"null"),
            qjs::JS_TAG_BOOL if qjs::JS_VALUE_GET_BOOL(value) => self.json.extend(b"true"),
            qjs::JS_TAG_BOOL => self.json.extend(b"false"),
            qjs::JS_TAG_INT => drop(write!(self.json, "{}", qjs::JS_VALUE_GET_INT(value))),
            qjs::JS_TAG_FLOAT64 if !qjs::JS_VALUE_GET_FLOAT64(value).is_finite() => self.json.extend(b"null"),
            qjs::JS_TAG_FLOAT64 => return self.text(value, |json, number| json.extend(number)),
            qjs::JS_TAG_STRING | qjs::JS_TAG_STRING_ROPE => {
                let start = self.json.len();
                self.text(value, quote)?;
                return Ok(self.json.len() > start);
            }
            qjs::JS_TAG_OBJECT if depth < MAX_DEPTH => {
                let prototype = qjs::JS_GetPrototype(self.ctx, value);
                qjs::JS_FreeValue(self.ctx, prototype);
                return match qjs::JS_GetClassID(value) {
                    CLASS_OBJECT if prototype == self.object_prototype => self.object(value, depth),
                    CLASS_ARRAY if prototype == self.array_prototype => self.array(value, depth),
                    _ => Ok(false),
                };
            }
            _ => return Ok(false),
        }
        Ok(true)
    }

    unsafe fn array(&mut self, array: qjs::JSValue, depth: u32) -> Result<bool> {
        let mut length = 0;
        qjs::JS_GetLength(self.ctx, array, &mut length);
        self.json.push(b'[');
        for i in 0..length {
            if i > 0 {
                self.json.push(b',');
            }
            let item = qjs::JS_GetPropertyInt64(self.ctx, array, i);
            let plain = if qjs::JS_IsUndefined(item) {
                self.json.extend(b"null");
                Ok(true)
            } else {
                self.member(item, depth)
            };
            if !plain? {
                return Ok(false);
            }
        }
        self.json.push(b']');
        Ok(true)
    }

    unsafe fn object(&mut self, object: qjs::JSValue, depth: u32) -> Result<bool> {
        let (mut names, mut count) = (ptr::null_mut(), 0);
        let flags = (qjs::JS_GPN_STRING_MASK | qjs::JS_GPN_ENUM_ONLY) as i32;
        if qjs::JS_GetOwnPropertyNames(self.ctx, &mut names, &mut count, object, flags) < 0 {
            return Err(Error::Exception);
        }
        let plain =
            self.members(object, if count == 0 { &[] } else { slice::from_raw_parts(names, count as usize) }, depth);
        qjs::JS_FreePropertyEnum(self.ctx, names, count);
        plain
    }

    unsafe fn members(&mut self, object: qjs::JSValue, names: &[qjs::JSPropertyEnum], depth: u32) -> Result<bool> {
        self.json.push(b'{');
        let start = self.json.len();
        for name in names {
            let value = qjs::JS_GetProperty(self.ctx, object, name.atom);
            if qjs::JS_IsUndefined(value) {
                continue;
            }
            if self.json.len() > start {
                self.json.push(b',');
            }
            let key = self.json.len();
            let text = qjs::JS_AtomToString(self.ctx, name.atom);
            let quoted = self.text(text, quote);
            qjs::JS_FreeValue(self.ctx, text);
            let known = quoted.is_ok() && self.json.len() > key && &self.json[key..] != b"\"toJSON\"";
            self.json.push(b':');
            if !self.member(value, depth)? || !known {
                return Ok(false);
            }
        }
        self.json.push(b'}');
        Ok(true)
    }

    /// Appends a value of an array or object, and frees it.
    unsafe fn member(&mut self, value: qjs::JSValue, depth: u32) -> Result<bool> {
        if qjs::JS_IsException(value) {
            return Err(Error::Exception);
        }
        let plain = self.value(value, depth + 1);
        qjs::JS_FreeValue(self.ctx, value);
        plain
    }

    /// Calls append with the text of a value.
    unsafe fn text(&mut self, value: qjs::JSValue, append: impl FnOnce(&mut Vec<u8>, &[u8])) -> Result<bool> {
        let mut length = 0;
        let text = qjs::JS_ToCStringLen(self.ctx, &mut length, value);
        if text.is_null() {
            return Err(Error::Exception);
        }
        append(&mut self.json, slice::from_raw_parts(text.cast(), length as usize));
        qjs::JS_FreeCString(self.ctx, text);
        Ok(true)
    }
}

/// Appends quoted text, or nothing if the text has half a surrogate pair.
fn quote(json: &mut Vec<u8>, text: &[u8]) {
    let start = json.len();
    json.push(b'"');
    let mut copied = 0;
    for (i, &c) in text.iter().enumerate() {
        if c >= b' ' && c != b'"' && c != b'\\' && c != 0xed {
            continue;
        }
        if c == 0xed {
            if text[i + 1] < 0xa0 {
                continue;
            }
            json.truncate(start);
            return;
        }
        json.extend(&text[copied..i]);
        copied = i + 1;
        let _ = match c {
            b'"' | b'\\' => json.write_all(&[b'\\', c]),
            _ => write!(json, "\\u{c:04x}"), // the host writes the canonical form
        };
    }
    json.extend(&text[copied..]);
    json.push(b'"');
}
