//! Replaces the values of fields that tell who somebody is, at any depth of
//! the data, by "[redacted]". Config: {"fields":["email","phone"]}.
//!
//! This example needs no other crate. Most plugins are shorter with serde_json:
//! see /docs/plugins#compiled-plugins on a node.

use edgerelay_plugin::{config, json, plugin, Event, Outcome};

plugin!(transform);

fn transform(event: &Event) -> Result<Outcome, String> {
    // Without a list nothing is delivered, rather than everything.
    let fields = config("fields").unwrap_or_default();
    let names: Vec<&str> = json::entries(&fields).map(|(_, name)| name).collect();
    if names.is_empty() || names.iter().any(|name| !name.starts_with('"')) {
        return Err("config.fields must be a list of the fields to redact".into());
    }
    // What an earlier plugin reshaped has no data: all of it is searched then.
    let data = event.data().unwrap_or(&event.body);
    Ok(match redact(data, &names) {
        None => Outcome::Unchanged,
        Some(clean) => Outcome::Deliver(event.with_data(&clean)),
    })
}

/// Copies JSON but for the values of the named members; None where there are
/// none. One pass over the bytes: a string before a colon is a member's name.
fn redact(value: &str, names: &[&str]) -> Option<String> {
    let bytes = value.as_bytes();
    let (mut out, mut copied, mut at) = (String::new(), 0, 0);
    while at < bytes.len() {
        if bytes[at] != b'"' {
            at += 1;
            continue;
        }
        let end = json::end(value, at);
        let is_name = bytes.get(end) == Some(&b':') && names.contains(&&value[at..end]);
        at = end;
        if is_name {
            out += &value[copied..=end];
            out += "\"[redacted]\"";
            at = json::end(value, end + 1);
            copied = at;
        }
    }
    (copied > 0).then(|| out + &value[copied..])
}
