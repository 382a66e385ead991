package web_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// numbered is a partition with rows 1 to n. The number of a row is also its time.
type numbered struct {
	state.Reader
	n uint64
}

// A list continues while a partition is unavailable, and includes its rows once it is back. A client that reads all
// pages reaches the end in any case.
func TestListContinuesWithoutAPartition(t *testing.T) {
	rows := webtest.List[string]{
		Read: func(reader state.Reader, before uint64, limit int) (rows []string, rest uint64, err error) {
			all := reader.(numbered)
			if before == 0 {
				before = all.n + 1
			}
			for n := before - 1; n > 0; n-- {
				if len(rows) == limit {
					return rows, n + 1, nil
				}
				rows = append(rows, fmt.Sprint(n))
			}
			return rows, 0, nil
		},
		Position: func(row *string) (number uint64, at int64) {
			_, _ = fmt.Sscan(*row, &number)
			return number, int64(number)
		},
		Show: func(reader state.Reader, row *string) (any, error) {
			return fmt.Sprint(reader.(numbered).n, "/", *row), nil
		},
	}
	a, b := numbered{n: 5}, numbered{n: 7}
	for _, c := range []struct {
		name  string
		back  int // the page from which on the partition is available again
		pages int
		rows  int
	}{{"from the first page on", 0, 6, 12}, {"from the third", 2, 6, 12}, {"from behind the last row of the others", 3, 7, 12}, {"never", 99, 4, 5}} {
		seen, cursor, page := map[string]bool{}, "", 0
		for ; page == 0 || cursor != ""; page++ {
			parts := webtest.Readers{a, b}
			if page < c.back {
				parts[1] = nil
			}
			r := webtest.NewRequest(t)
			r.Node.Partitions = parts
			r.Request.SetRequestURI("/list?limit=2&cursor=" + cursor)
			if err := rows.Respond(r); err != nil {
				t.Fatal(err)
			}
			var got struct {
				Data     []string
				Next     string `json:"next_cursor"`
				Warnings []relay.Warning
			}
			if err := json.Unmarshal(r.Response.Body(), &got); err != nil {
				t.Fatal(err)
			}
			if len(got.Warnings) > 0 != (page < c.back) {
				t.Errorf("%s, page %d warns %v", c.name, page, got.Warnings)
			}
			for _, row := range got.Data {
				if seen[row] {
					t.Errorf("%s: %s comes twice", c.name, row)
				}
				seen[row] = true
			}
			cursor = got.Next
		}
		if len(seen) != c.rows || page != c.pages {
			t.Errorf("back %s: %d rows on %d pages, not %d on %d", c.name, len(seen), page, c.rows, c.pages)
		}
	}
}

// sparse is a partition with rows 1 to n, which are the same time apart. A search reads only some of them for each
// page, and finds every third.
type sparse struct {
	state.Reader
	n, every, step uint64
}

func (s sparse) at(row uint64) int64 { return int64(row * s.every) }

// A search stays in order although its partitions advance at different speeds, and says how far it has come.
func TestSearchStaysInOrder(t *testing.T) {
	type row struct {
		number uint64
		at     int64
	}
	search := webtest.List[row]{
		Read: func(reader state.Reader, before uint64, limit int) (rows []row, rest uint64, err error) {
			p := reader.(sparse)
			if before == 0 {
				before = p.n + 1
			}
			for rest = before; rest > 1 && before-rest < p.step; rest-- {
				if number := rest - 1; number%3 == 0 {
					if len(rows) == limit {
						return rows, rest, nil
					}
					rows = append(rows, row{number, p.at(number)})
				}
			}
			return rows, rest, nil
		},
		Position: func(r *row) (uint64, int64) { return r.number, r.at },
		Show:     func(_ state.Reader, r *row) (any, error) { return r.at, nil },
		RestAt:   func(reader state.Reader, rest uint64) int64 { return reader.(sparse).at(rest - 1) },
	}
	partitions := webtest.Readers{sparse{n: 100, every: 10, step: 7}, sparse{n: 20, every: 49, step: 9}, sparse{n: 4, every: 3, step: 1}}
	var want, got []int64
	for _, p := range partitions {
		for row := uint64(3); row <= p.(sparse).n; row += 3 {
			want = append(want, p.(sparse).at(row))
		}
	}
	slices.Sort(want)
	slices.Reverse(want)
	for cursor, page := "", 0; page == 0 || cursor != ""; page++ {
		r := webtest.NewRequest(t)
		r.Node.Partitions = partitions
		r.Request.SetRequestURI("/list?limit=4&cursor=" + cursor)
		if err := search.Respond(r); err != nil || page > 100 {
			t.Fatalf("page %d: %v", page, err)
		}
		var response struct {
			Data  []int64
			Next  string     `json:"next_cursor"`
			Since *time.Time `json:"searched_since"`
		}
		if err := json.Unmarshal(r.Response.Body(), &response); err != nil {
			t.Fatal(err)
		}
		got, cursor = append(got, response.Data...), response.Next
		since := int64(0)
		if response.Since != nil {
			since = response.Since.UnixMilli()
		}
		newer := len(slices.DeleteFunc(slices.Clone(want), func(at int64) bool { return at <= since }))
		if (since == 0) != (cursor == "") || newer > len(got) {
			t.Errorf("page %d: %d rows are listed, but %d are newer than %d", page, len(got), newer, since)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("listed %v, want %v", got, want)
	}
}

func TestPageOfLargeRowsEndsEarly(t *testing.T) {
	list := webtest.List[uint64]{
		Read:     func(state.Reader, uint64, int) ([]uint64, uint64, error) { return []uint64{3, 2, 1}, 0, nil },
		Position: func(row *uint64) (uint64, int64) { return *row, int64(*row) },
		Show:     func(state.Reader, *uint64) (any, error) { return strings.Repeat("x", 10<<20), nil },
	}

	r := webtest.NewRequest(t)
	r.Node.Partitions = webtest.Readers{numbered{n: 3}}
	if err := list.Respond(r); err != nil {
		t.Fatal(err)
	}

	body := string(r.Response.Body())
	if len(body)>>20 != 20 || !strings.Contains(body, `"next_cursor":"`+r.CursorOf(2)) {
		t.Errorf("the page has %d MiB and ends with %s, want two rows and a cursor", len(body)>>20, body[len(body)-80:])
	}
}

func TestPageEndsBeforeARowThatOverloadsTheNode(t *testing.T) {
	room := 0
	rows := webtest.List[uint64]{
		Read: func(_ state.Reader, before uint64, _ int) ([]uint64, uint64, error) {
			return slices.DeleteFunc([]uint64{3, 2, 1}, func(n uint64) bool { return before != 0 && n >= before }), 0, nil
		},
		Position: func(row *uint64) (uint64, int64) { return *row, int64(*row) },
		Show: func(_ state.Reader, row *uint64) (any, error) {
			room--
			if room < 0 {
				return nil, relay.Overloaded(1, "busy")
			}
			return *row, nil
		},
	}

	var page struct {
		Data []int
		Next string `json:"next_cursor"`
	}
	next := func(rowsToShow int) error {
		room = rowsToShow
		r := webtest.NewRequest(t)
		r.Node.Partitions = webtest.Readers{numbered{}}
		r.Request.SetRequestURI("/list?cursor=" + page.Next)
		if err := rows.Respond(r); err != nil {
			return err
		}
		return json.Unmarshal(r.Response.Body(), &page)
	}

	if err := next(1); err != nil || !slices.Equal(page.Data, []int{3}) {
		t.Fatal(page, err)
	}
	if next(0) == nil {
		t.Error("a page without progress has no error")
	}
	if err := next(5); err != nil || !slices.Equal(page.Data, []int{2, 1}) {
		t.Error(page, err)
	}
}
