package bench

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// ShopEvents has the events of an invented shop, by the values of --data. Each event has different data, because
// copies of one sample would compress to almost nothing.
var ShopEvents = map[string]struct {
	EventType  string
	appendData func(b []byte, r *rand.Rand) []byte
}{
	"orders": {"order.created", AppendOrder},
	"stock":  {"product.updated", appendStock},
}

// appendStock appends the data of a change in stock, about 70 bytes.
func appendStock(b []byte, r *rand.Rand) []byte {
	return fmt.Appendf(b, `{"sku":"SKU-%06d","warehouse":"depot-%d","available":%d,"incoming":%d}`,
		r.IntN(200_000), r.IntN(10), r.IntN(1000), r.IntN(50))
}

// AppendOrder appends the data of an order with one to six items, 3.7 KB on average.
func AppendOrder(b []byte, r *rand.Rand) []byte {
	given := inventedName(r.IntN(3000))
	family := inventedName(r.IntN(60_000))
	email := fmt.Sprintf("%s.%s%d@example.com", given, family, r.IntN(100))
	placed := time.Unix(1_800_000_000+r.Int64N(3600), 0).UTC().Format(time.RFC3339)

	b = fmt.Appendf(b, `{"order_id":"ord_%012d",`+SampleText+`,"email":"%s","created_at":"%s","updated_at":"%[3]s",`+
		`"closed_at":null,"currency":"EUR","prices_include_tax":true,"sales_channel":"online_store","note":null,`,
		r.Int64N(1e12), email, placed)
	b = fmt.Appendf(b, `"customer":{"id":"cus_%010d","email":"%s","previous_orders":%d,"newsletter":%t,"locale":"fr"},`,
		r.Int64N(1e10), email, r.IntN(25), r.IntN(3) == 0)
	b = fmt.Appendf(b, `"session":{"id":"%016x%016x","cart":"%016x%016x","entry_page":"/shop/%s?campaign=%016x",`+
		`"browser":"Mozilla/5.0 (X11; Linux x86_64; rv:%d.0) Gecko/20100101 Firefox/%[7]d.0"},`,
		r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64(), inventedName(r.IntN(300)), r.Uint64(), 115+r.IntN(30))

	address := fmt.Sprintf(`{"given_name":"%s","family_name":"%s","organization":null,"street":"%d rue %s",`+
		`"postal_code":"%05d","city":"%s","region":"%s","country":"FR","phone":"+33%09d","location":"48.%05d,2.%05d",`+
		`"residential":true,"instructions":null}`,
		given, family, 1+r.IntN(150), inventedName(r.IntN(80_000)), r.IntN(96_000), inventedName(r.IntN(4000)),
		inventedName(r.IntN(13)), r.IntN(1e9), r.IntN(1e5), r.IntN(1e5))
	b = fmt.Appendf(b, `"billing_address":%s,"shipping_address":%[1]s,"items":`, address)

	total := 0
	for i := range 1 + r.IntN(6) {
		var cents int
		b, cents = appendItem(append(b, "[,"[min(i, 1)]), r)
		total += cents
	}

	return fmt.Appendf(b, `],"shipment":{"id":"shp_%012d","carrier":"%s","service":"home_delivery","tracking":null},`+
		`"payment":{"method":"credit_card","reference":"pay_%016x%08x","card_ends_with":"%04d","captured":false},`+
		`"totals":{"net_cents":%d,"tax_cents":%d,"shipping_cents":590,"discount_cents":0,"gross_cents":%d},`+
		`"coupons":[],"returns":[]}`,
		r.Int64N(1e12), inventedName(r.IntN(5)), r.Uint64(), r.Uint32(), r.IntN(1e4), total-total/6, total/6, total+590)
}

// appendItem appends an item of an order, and returns its price. A product always has the same name and price.
func appendItem(b []byte, r *rand.Rand) (_ []byte, cents int) {
	product := r.IntN(20_000)
	quantity := 1 + r.IntN(3)
	price := 390 + product%200*50
	cents = quantity * price

	b = fmt.Appendf(b, `{"line_id":"lin_%012d","product_id":"prod_%08x","sku":"SKU-%06d","barcode":"376%010d",`+
		`"product_name":"%s %s","brand":"%s","options":[{"name":"colour","value":"%s"},{"name":"size","value":"%d"}],`,
		r.Int64N(1e12), Scatter(product)>>32, product, Scatter(product)%1e10, inventedName(product),
		inventedName(product%701), inventedName(product%251), inventedName(product%17), 34+product%13)
	b = fmt.Appendf(b, `"quantity":%d,"weight":{"value":%d,"unit":"g"},"unit_price":{"cents":%d,"currency":"EUR"},`+
		`"discount":{"cents":0,"currency":"EUR"},"taxes":[{"name":"TVA","percent":20,"cents":%d,"currency":"EUR"}],`+
		`"fulfillment":{"state":"unfulfilled","shipped_quantity":0,"backordered":false},"returnable":true,`+
		`"gift_wrapping":false,"personalization":null,"subscription":null,"bundle":null}`,
		quantity, 50+product%1900, price, cents/6)

	return b, cents
}

// inventedName returns a name of three or four syllables, always the same for n.
func inventedName(n int) string {
	const consonants, vowels = "bcdfgjlmnprstvxz", "aeio"

	name := make([]byte, 0, 8)
	bits := Scatter(n) >> 32
	for range 3 + n%2 {
		name = append(name, consonants[bits%16], vowels[bits/16%4])
		bits /= 64
	}
	name[0] -= 'a' - 'A'

	return string(name)
}

// Scatter returns a number that looks random, always the same for n.
func Scatter(n int) uint64 { return rand.NewPCG(uint64(n), 0).Uint64() }
