package openapi

import (
	"encoding/json"
	"iter"
	"slices"
	"strings"
)

// Object is a JSON object that keeps the order of its members. Its values are *Object, []any, string, int, float64,
// bool or nil. Like a nil map, a nil Object can be read and is empty.
type Object struct {
	keys   []string
	values map[string]any
}

// Ref returns a reference to a component, such as Ref("schemas", "Webhook").
func Ref(kind, name string) *Object {
	return new(Object).Set("$ref", "#/components/"+kind+"/"+name)
}

// Keys returns the names of the members in order.
func (o *Object) Keys() []string {
	if o == nil {
		return nil
	}
	return slices.Clone(o.keys)
}

// Has reports whether a member exists. Its value may be null.
func (o *Object) Has(key string) bool {
	return o != nil && slices.Contains(o.keys, key)
}

// Get returns the value of a member, or nil.
func (o *Object) Get(key string) any {
	if o == nil {
		return nil
	}
	return o.values[key]
}

// Text returns a member that is a string, or "".
func (o *Object) Text(key string) string {
	text, _ := o.Get(key).(string)
	return text
}

// List returns a member that is an array, or nil.
func (o *Object) List(key string) []any {
	list, _ := o.Get(key).([]any)
	return list
}

// Objects returns the objects in a member that is an array.
func (o *Object) Objects(key string) []*Object {
	var objects []*Object
	for _, element := range o.List(key) {
		if object, ok := element.(*Object); ok {
			objects = append(objects, object)
		}
	}
	return objects
}

// At returns the object at a path of keys, or nil.
func (o *Object) At(keys ...string) *Object {
	for _, key := range keys {
		o, _ = o.Get(key).(*Object)
	}
	return o
}

// Children returns the members that are objects.
func (o *Object) Children() iter.Seq2[string, *Object] {
	return func(yield func(string, *Object) bool) {
		for _, key := range o.Keys() {
			if child := o.At(key); child != nil && !yield(key, child) {
				return
			}
		}
	}
}

// Resolve follows a reference within the document o. It returns any other object unchanged.
func (o *Object) Resolve(from *Object) *Object {
	for from.Has("$ref") {
		steps := strings.Split(from.Text("$ref"), "/")
		from = o.At(steps[1:]...)
	}
	return from
}

// Set replaces a member, or adds it at the end. It returns o.
func (o *Object) Set(key string, value any) *Object {
	if o.values == nil {
		o.values = map[string]any{}
	}
	if !o.Has(key) {
		o.keys = append(o.keys, key)
	}

	o.values[key] = value
	return o
}

// Delete removes members.
func (o *Object) Delete(keys ...string) {
	o.keys = slices.DeleteFunc(o.keys, func(key string) bool { return slices.Contains(keys, key) })
	for _, key := range keys {
		delete(o.values, key)
	}
}

// Merge copies the members of another object into o, and returns o. Objects are merged recursively. Other values are
// replaced, and arrays are then shared.
func (o *Object) Merge(from *Object) *Object {
	for _, key := range from.Keys() {
		switch inner := from.At(key); {
		case inner == nil:
			o.Set(key, from.Get(key))
		case o.At(key) == nil:
			o.Set(key, inner.Clone())
		default:
			o.At(key).Merge(inner)
		}
	}
	return o
}

// Clone returns a copy that shares only its arrays with o. It is never nil.
func (o *Object) Clone() *Object {
	return new(Object).Merge(o)
}

// MarshalJSON implements json.Marshaler.
func (o *Object) MarshalJSON() ([]byte, error) {
	text := []byte{'{'}
	for i, key := range o.keys {
		name, err := json.Marshal(key)
		if err != nil {
			return nil, err
		}
		value, err := json.Marshal(o.values[key])
		if err != nil {
			return nil, err
		}

		if i > 0 {
			text = append(text, ',')
		}
		text = append(text, name...)
		text = append(text, ':')
		text = append(text, value...)
	}
	return append(text, '}'), nil
}
