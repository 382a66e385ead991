package filter

import (
	"strings"
	"testing"
)

func TestLongNumbersAreExact(t *testing.T) {
	const data = `{"id":820982911946154508,"next":820982911946154509,"even":9007199254740992,"below":-9007199254740993,` +
		`"ids":[1,820982911946154508],"unsigned":18446744073709551615,"wei":100000000000000000000001,"short":1234567,` +
		`"rate":0.12345678901234567891,"sum":0.30000000000000004,"huge":1.0000000000000001e400,"name":"x"}`
	for _, expression := range []string{
		`data.id == 820982911946154508 && 820982911946154508 == data.id && data.id == 820982911946154508u`,
		`data.id != 820982911946154509 && 820982911946154509 != data.id && data.id != data.next`,
		`data.even != 9007199254740993 && data.even == 9007199254740992`,
		`data.id == 820982911946154508.0 && data.next != 820982911946154508.0 && "é" != "" && data.id < 820982911946154509.0`,
		`data.below == -9007199254740993 && data.below < -9007199254740992 && data.below == -9007199254740993.0`,
		`data.id < data.next && data.id <= 820982911946154508 && !(data.id > 820982911946154508) && 820982911946154509 >= data.next`,
		`data.id > 1 && 1.5 < data.id && data.below < 0 && data.huge > data.wei && data.huge < 1.0 / 0.0 == false`,
		`data.id in [1, 820982911946154508] && !(data.next in [1, 820982911946154508])`,
		`820982911946154508 in data.ids && !(820982911946154509 in data.ids) && [1, 820982911946154508] == data.ids`,
		`data.ids.exists(i, i == data.id) && !data.ids.exists(i, i == data.next)`,
		`data.unsigned == 18446744073709551615u && uint(data.unsigned) == 18446744073709551615u`,
		`data.wei == 100000000000000000000001.0 && data.wei > 1e23 && string(data.wei) == "100000000000000000000001"`,
		`int(data.id) % 10 == 8 && string(data.id) == "820982911946154508" && string(data.short) == "1234567"`,
		`data.rate != 0.12345678901234567892 && data.rate == 0.12345678901234567891 && data.sum == 0.1 + 0.2`,
		`data.wei / 1e18 > 99999.0 && 2.0 * data.id > data.id && data.id - data.id == 0.0 && 1.0 + data.id > 1`,
		`!(data.id < 0.0 / 0.0) && !(0.0 / 0.0 >= data.short) && data.id != 0.0 / 0.0`,
		`type(data.id) == double && double(data.id) == data.id && data.id != data.name && data.id != null`,
	} {
		f, err := Compile(expression)
		if err != nil {
			t.Errorf("%s: %v", expression, err)
			continue
		}
		e, err := NewEvent("order.created", []byte(data))
		if err != nil {
			t.Fatal(err)
		}
		if ok, err := f.Match(e); !ok {
			t.Errorf("%s is not true: %v", expression, err)
		}
	}
}

func TestNullHasNoString(t *testing.T) {
	if got := verdict(t, `string(body.coupon) != ""`, answer(`{"coupon":null}`)); !strings.Contains(got, "wrong type") {
		t.Error("got", got)
	}
}
