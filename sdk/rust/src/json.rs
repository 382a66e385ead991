//! JSON as written, found without parsing the rest. Body and config are canonical: no white space, and equal strings are equal text.

/// The end of the value that begins at `at`.
pub fn end(json: &str, mut at: usize) -> usize {
    let (bytes, mut depth) = (json.as_bytes(), 0usize);
    while at < bytes.len() {
        match bytes[at] {
            b'"' => {
                at += 1;
                while at < bytes.len() && bytes[at] != b'"' {
                    at += if bytes[at] == b'\\' { 2 } else { 1 };
                }
            }
            b'{' | b'[' => depth += 1,
            b',' | b':' | b'}' | b']' if depth == 0 => break,
            b'}' | b']' => depth -= 1,
            _ => {}
        }
        at += 1;
    }
    at.min(bytes.len())
}

/// The members of an object, with their keys in quotes, or the elements of an array, with empty keys.
pub fn entries(json: &str) -> impl Iterator<Item = (&str, &str)> {
    let followed = |at: usize, by: u8| json.as_bytes().get(at) == Some(&by);
    let mut next = followed(0, b'{') || followed(0, b'[');
    let mut at = 0;
    std::iter::from_fn(move || {
        let (mut from, mut key) = (at + 1, "");
        at = end(json, from);
        if followed(at, b':') {
            key = &json[from..at];
            from = at + 1;
            at = end(json, from);
        }
        let more = std::mem::replace(&mut next, followed(at, b','));
        let value = json.get(from..at).filter(|value| more && !value.is_empty());
        value.map(|value| (key, value))
    })
}

/// The value of an object's member.
pub fn get<'a>(json: &'a str, name: &str) -> Option<&'a str> {
    let is = |key: &str| key.strip_prefix('"').and_then(|k| k.strip_suffix('"')) == Some(name);
    entries(json)
        .find(|(key, _)| is(key))
        .map(|(_, value)| value)
}

/// The text of a string, without quotes and escapes. `None` for any other value.
pub fn text(json: &str) -> Option<String> {
    let mut rest = json.strip_prefix('"')?.strip_suffix('"')?;
    let mut units = Vec::new(); // UTF-16, because a character may be written as two escapes

    while let Some((plain, escape)) = rest.split_once('\\') {
        let (unit, length) = match escape.bytes().next()? {
            b'b' => (0x08, 1),
            b't' => (0x09, 1),
            b'n' => (0x0a, 1),
            b'f' => (0x0c, 1),
            b'r' => (0x0d, 1),
            b'u' => (u16::from_str_radix(escape.get(1..5)?, 16).ok()?, 5),
            sign @ (b'"' | b'\\' | b'/') => (sign.into(), 1),
            _ => return None,
        };
        units.extend(plain.encode_utf16());
        units.push(unit);
        rest = &escape[length..];
    }
    Some(String::from_utf16_lossy(&units) + rest)
}
