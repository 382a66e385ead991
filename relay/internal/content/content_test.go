package content

import (
	"bytes"
	"compress/zlib"
	"encoding/json"
	"fmt"
	"mime/multipart"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/events/canonical"
)

const multipartOfX = multipartType + "; boundary=x"

func textPart(name, headers, value string) string {
	return fmt.Sprintf("--x\r\nContent-Disposition: form-data; name=%s\r\n%s\r\n%s\r\n", name, headers, value)
}

var bodies = []struct{ about, contentType, body, want string }{
	{"a mark before the header", "application/json; charset=latin1", "\ufeff" + `{"a":"Jörg"}`, `{"a":"Jörg"}`},
	{"UTF-16 with a mark", "application/json; charset=utf-8", "\xff\xfe[\x001\x00]\x00", `{"body":[1]}`},
	{"the header before the declaration", "text/xml; charset=utf-8", "<?xml encoding='latin2'?>Łódź",
		`{"body":"<?xml encoding='latin2'?>Łódź"}`},
	{"the declaration", "text/xml", "<?xml encoding='latin2'?>\xb3", `{"body":"<?xml encoding='latin2'?>ł"}`},
	{"UTF-8 by accident", formType + "; charset=gbk", "a=%C2%BD", `{"a":"陆"}`},
	{"a replacement character", "text/plain", "\ufffd", "{\"body\":\"\ufffd\"}"},
	{"an unknown charset", "application/json; charset=none", `{"a":"ö"}`, `{"a":"ö"}`},
	{"Python's Japanese", "text/plain; charset=cp932", "\x95\x5c", `{"body":"表"}`},
	{"Python's Korean", "text/plain; charset=CP949", "\xb1\xe8", `{"body":"김"}`},
	{"Java's Latin-2", "text/plain; charset=ISO8859_2", "\xb3", `{"body":"ł"}`},
	{"a quoted charset", `application/json; Charset="KOI8-R"`, "{\"a\":\"\xe9\xd7\xc1\xce\"}", `{"a":"Иван"}`},
	{"a backslash inside a character", "application/json; charset=Shift_JIS", "{\"a\":\"\x95\x5c\"}", `{"a":"表"}`},
	{"seven bits", "text/plain; charset=iso-2022-jp", "\x1b$B;3\x1b(B", `{"body":"山"}`},
	{"a code page of DOS", "text/csv; charset=cp850", "K\x94ln", `{"body":"Köln"}`},
	{"XML from .NET", "text/xml", `<?xml encoding="utf-16"?><a>ö</a>`, `{"body":"<?xml encoding=\"utf-16\"?><a>ö</a>"}`},
	{"text in an unknown charset", "text/plain", "\x95\x5c", `{"body_base64":"lVw="}`},
	{"a digit and a byte", "", "0\xa0", `{"body_base64":"MKA="}`},
	{"audio that starts like UTF-16", "audio/mpeg", "\xff\xfea\x00", `{"body_base64":"//5hAA=="}`},

	{"characters without escapes", formType, `a=1;2&b=10%&c=27"+<{%zz`, `{"a":"1;2","b":"10%","c":"27\" <{%zz"}`},
	{"empty fields", formType, "a&&b=&=c", `{"":"c","a":"","b":""}`},
	{"the field charset", formType, "a=%B3&charset=latin2", `{"a":"ł","charset":"latin2"}`},
	{"an invalid name", formType, "Stra%DFe=1", `{"Stra%DFe":"1"}`},
	{"an invalid field", formType, "a=%F6&b=1",
		`{"a":{"filename":"","content_type":"","content_base64":"9g=="},"b":"1"}`},
	{"a payload in Latin-1", formType + "; charset=latin1", "payload=%7B%22a%22%3A%22%F6%22%7D", `{"a":"ö"}`},
	{"XML from curl", formType, `<a b="1"/>`, `{"body":"<a b=\"1\"/>"}`},
}

func TestBodyIsReadAsItsSenderMeantIt(t *testing.T) {
	for _, c := range bodies {
		if got := Read(c.contentType, []byte(c.body)).Data; string(got) != c.want {
			t.Errorf("%s: %s", c.about, got)
		}
	}
}

func TestInvalidTextStaysBytesAndNamesTheCause(t *testing.T) {
	for _, c := range []struct{ contentType, body, cause string }{
		{"application/json", "{\"a\":\"J\xf6rg\"}", "no other charset"},
		{"application/json; charset=utf-8", "{\"a\":\"ö \xe2\x82\"}", "not valid UTF-8"},
		{"application/octet-stream", "{\"a\":\"J\xf6rg\"}", "not valid UTF-8"},
		{"text/xml; charset=utf-8", "<?xml encoding='latin2'?>\xb3", "not valid UTF-8"},
		{"text/plain; charset=shift_jis", "a\x95", "not valid Shift_JIS"},
		{"text/plain; charset=none", "\xf6", "unknown"},
		{"application/json", "[\x001\x00]\x00", "UTF-16"},
		{formType, "a\x00=\x001\x00", "UTF-16"},
		{multipartOfX, textPart("a", "", "cut \xf6ff"), "not valid UTF-8"},
	} {
		got := Read(c.contentType, []byte(c.body))
		if !bytes.Equal(got.Data, inBase64([]byte(c.body))) || !strings.Contains(got.Undecoded, c.cause) {
			t.Errorf("%q: %s, %q", c, got.Data, got.Undecoded)
		}
	}
}

var multipartBody = textPart("a", "", "Jörg") + textPart("a", "Content-Type: text/plain; charset=latin2\r\n", "\xb3") +
	textPart("b", "Content-Transfer-Encoding: base64\r\n", "w7Y=") + textPart("c", "", "\xe9") +
	textPart("charsets", "", `{"c":"koi8-r"}`) + textPart(`f; filename="a.png"`, "Content-Type: image/png\r\n", "\x89") +
	textPart("g[h]", "", "\xff\x01") + "--x--\r\n"

func TestMultipartKeepsItsTextsAndFiles(t *testing.T) {
	const want = `{"a":["Jörg","ł"],"b":"ö","c":"И","charsets":"{\"c\":\"koi8-r\"}",` +
		`"f":{"filename":"a.png","content_type":"image/png","content_base64":"iQ=="},` +
		`"g[h]":{"filename":"","content_type":"","content_base64":"/wE="}}`
	for _, contentType := range []string{multipartOfX, multipartType, multipartType + "; boundary=other"} {
		if got := Read(contentType, []byte(multipartBody)).Data; string(got) != want {
			t.Errorf("%s: %s", contentType, got)
		}
	}
}

func TestOddFileNameLeavesTheOtherFields(t *testing.T) {
	for given, want := range map[string]string{
		`"invoice\"`:                 `invoice\`,
		`"27" screen.txt"`:           `27" screen.txt`,
		`"27%22 screen.txt"`:         `27" screen.txt`,
		`"a\"b.txt"`:                 `a"b.txt`,
		`"C:\Users\a.txt"`:           `C:\Users\a.txt`,
		`my invoice.txt`:             "my invoice.txt",
		`"a"; name="b"; c`:           "a",
		`a; filename*=utf-8''%C3%B6`: "ö",
		"\"two\nlines\"":             "two lines",
		"\"\x1b$B;3\x1b(B\"":         "\x1b$B;3\x1b(B",
		"\"J\xf6rg\"":                "J%F6rg",
	} {
		body := textPart("a", "", "1") + textPart(`"f"; filename=`+given, "", "text") + textPart("z", "", "") + "--x--"
		wanted := Encode(map[string]any{"a": "1", "f": file{Filename: want, Content: []byte("text")}, "z": ""})

		if got := Read(multipartOfX, []byte(body)); !bytes.Equal(got.Data, wanted) || got.Undecoded != "" {
			t.Errorf("%q: %s, %q", given, got.Data, got.Undecoded)
		}
	}
}

// Whatever the standard library writes is read back.
func FuzzMultipart(f *testing.F) {
	f.Add("a.txt", "")
	f.Add(`a "b"; c=\`, "\r\n--xy\r\n\r\n--x-\r")
	f.Add("\x01\xff", "\x00\n")

	f.Fuzz(func(t *testing.T, filename, content string) {
		var body bytes.Buffer
		w := multipart.NewWriter(&body)
		upload, _ := w.CreateFormFile("upload", filename) // a buffer has no errors
		_, _ = upload.Write([]byte(content))
		_ = w.WriteField("after", "ö")
		_ = w.Close()

		var got struct {
			Upload file
			After  string
		}
		data := Read(w.FormDataContentType(), body.Bytes()).Data
		if err := json.Unmarshal(data, &got); err != nil || got.After != "ö" || string(got.Upload.Content) != content {
			t.Errorf("the data is %s", data)
		}
	})
}

func TestBodyThatShouldHaveFieldsIsBroken(t *testing.T) {
	for _, c := range []struct {
		contentType, body string
		want              bool
	}{
		{"application/json", `{"a":1,}`, true},
		{formType, `{"a":1,}`, true},
		{multipartOfX, textPart("a", "", "cut off"), true},
		{"application/x-ndjson", "{}\n{}", false},
		{multipartOfX, textPart("a", "", "1") + "--x\r\nContent-Type: cut", true},
		{"text/plain", `[{"a":1},]`, true},
		{"text/plain", "id=7&email=a", true},
		{"text/plain", "[INFO] a", false},
		{"text/plain", "see id=7&email=a", false},
		{"text/xml", "<a/>", false},
	} {
		if got := Read(c.contentType, []byte(c.body)); got.Broken != c.want || !got.Wrapped {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}

func deflate(text string) []byte {
	var b bytes.Buffer
	w := zlib.NewWriter(&b)
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return b.Bytes()
}

func TestUnpackReadsWhatIsStoredEncoded(t *testing.T) {
	const address = "jörg+1@example.com"
	inBase64 := func(body string) map[string]any { return map[string]any{"body_base64": []byte(body)} }
	withFile := textPart(`f; filename="a"`, "", string(deflate(address))) + "--x--"

	for _, data := range []map[string]any{
		{"body": "a=%F6&mail=j%F6rg%2B1%40example.com"},
		{"body": "<a>j&#246;rg+1&#64;example.com</a>"},
		{"body": textPart("a", "Content-Transfer-Encoding: quoted-printable\r\n", "j=C3=B6rg+1@exam=\r\nple.com") + "--x--"},
		{"link": "https://shop.example/?mail=j%C3%B6rg+1%40example.com"},
		inBase64("<a>j\xf6rg+1@example.com</a>"),
		inBase64(string(deflate(`{"mail":"j\u00f6rg+1@example.com"}`))),
		inBase64(withFile),
		inBase64("jörg+1@example.com \xe2\x82"),
		inBase64("j\x00\xf6\x00" + strings.Join(strings.Split("rg+1@example.com", ""), "\x00") + "\x00"),
		inBase64("{\"a\":\"\xf6\",\"mail\":\"j\\u00f6rg+1@example.com\"}"),
	} {
		if got := Unpack(Encode(data)); !strings.Contains(string(got), address) {
			t.Errorf("%q: %s", data, got)
		}
	}

	if got := Unpack([]byte(`{"mail":"ann@example.com","share":"10%"}`)); got != nil {
		t.Errorf("plain data has %s", got)
	}
}

func TestUnpackDecompressesALimitedAmount(t *testing.T) {
	files := make([]file, 20)
	for i := range files {
		files[i].Content = deflate(strings.Repeat("a", 1<<20))
	}

	if size := len(Unpack(Encode(map[string]any{"files": files}))); size < 1<<20 || size > 2*maxUnpacked {
		t.Errorf("%d bytes", size)
	}
}

// Every body gives canonical data, and so does unpacking that.
func FuzzRead(f *testing.F) {
	for _, c := range bodies {
		f.Add(c.contentType, c.body)
	}
	f.Add(multipartOfX, multipartBody)

	isCanonical := func(data []byte) bool {
		again, _, err := canonical.AppendNested(nil, data)
		return err == nil && bytes.Equal(data, again)
	}
	f.Fuzz(func(t *testing.T, contentType, body string) {
		data := Read(contentType, []byte(body)).Data
		if !isCanonical(data) || data[0] != '{' {
			t.Fatalf("the data is %q", data)
		}
		if list := Unpack(data); list != nil && !json.Valid(list) {
			t.Errorf("%s is unpacked as %q", data, list)
		}
	})
}
