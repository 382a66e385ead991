package api

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// numbered is a partition with rows 1 to n. The number of a row is also its time.
type numbered struct {
	state.Reader
	n uint64
}

// shaky has partitions of which some cannot be read.
type shaky struct {
	EventStore
	readers []state.Reader
}

func (s *shaky) ReadBestEffort(context.Context) (readers []state.Reader, warnings []relay.Warning, err error) {
	if slices.Contains(s.readers, nil) {
		warnings = []relay.Warning{{Code: "partition_unavailable", Message: "one is away"}}
	}
	return s.readers, warnings, nil
}

// A list continues while a partition is unavailable, and includes its rows once it is back. A client that reads all
// pages reaches the end in any case.
func TestListContinuesWithoutAPartition(t *testing.T) {
	rows := pagedList[string]{
		read: func(reader state.Reader, before uint64, limit int) (rows []string, rest uint64, err error) {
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
		position: func(row *string) (number uint64, at int64) {
			_, _ = fmt.Sscan(*row, &number)
			return number, int64(number)
		},
		show: func(reader state.Reader, row *string) (any, error) {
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
		parts := &shaky{}
		s := &Server{opt: Options{Partitions: parts, Keyring: testKeyring(t)}}
		seen, cursor, page := map[string]bool{}, "", 0
		for ; page == 0 || cursor != ""; page++ {
			if parts.readers = []state.Reader{a, b}; page < c.back {
				parts.readers[1] = nil
			}
			r := &request{Server: s, RequestCtx: &fasthttp.RequestCtx{}}
			r.Request.SetRequestURI("/list?limit=2&cursor=" + cursor)
			if err := rows.respond(r); err != nil {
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
	search := pagedList[row]{
		read: func(reader state.Reader, before uint64, limit int) (rows []row, rest uint64, err error) {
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
		position: func(r *row) (uint64, int64) { return r.number, r.at },
		show:     func(_ state.Reader, r *row) (any, error) { return r.at, nil },
		restAt:   func(reader state.Reader, rest uint64) (int64, error) { return reader.(sparse).at(rest - 1), nil },
	}
	partitions := &shaky{readers: []state.Reader{sparse{n: 100, every: 10, step: 7}, sparse{n: 20, every: 49, step: 9}, sparse{n: 4, every: 3, step: 1}}}
	var want, got []int64
	for _, p := range partitions.readers {
		for row := uint64(3); row <= p.(sparse).n; row += 3 {
			want = append(want, p.(sparse).at(row))
		}
	}
	slices.Sort(want)
	slices.Reverse(want)
	s := &Server{opt: Options{Partitions: partitions, Keyring: testKeyring(t)}}
	for cursor, page := "", 0; page == 0 || cursor != ""; page++ {
		r := &request{Server: s, RequestCtx: &fasthttp.RequestCtx{}}
		r.Request.SetRequestURI("/list?limit=4&cursor=" + cursor)
		if err := search.respond(r); err != nil || page > 100 {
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

// logged is a partition's log: its attempts in the order in which they ended.
type logged struct {
	state.Reader
	attempts []relay.Attempt
}

// A slow attempt is listed at its end. So it does not push the quick attempts that its partition logged meanwhile
// behind older ones of other partitions.
func TestSlowAttemptDoesNotHideNewerOnes(t *testing.T) {
	quick := func(at int64) relay.Attempt { return relay.Attempt{StartedAt: at, DurationUS: 1000} }
	a := logged{attempts: []relay.Attempt{quick(20_000), quick(40_000), {StartedAt: 11_000, DurationUS: 30_000_000}}}
	b := logged{attempts: []relay.Attempt{quick(10_000), quick(30_000), quick(50_000)}}
	list := pagedList[relay.Attempt]{
		read: func(reader state.Reader, _ uint64, _ int) (rows []relay.Attempt, rest uint64, err error) {
			for i, row := range reader.(logged).attempts {
				row.LogIndex = uint64(i) + 1
				rows = append(rows, row)
			}
			slices.Reverse(rows)
			return rows, 0, nil
		},
		position: placeOfAttempt,
		show:     func(_ state.Reader, row *relay.Attempt) (any, error) { return row.StartedAt / 1000, nil },
	}
	s := &Server{opt: Options{Partitions: &shaky{readers: []state.Reader{a, b}}, Keyring: testKeyring(t)}}
	r := &request{Server: s, RequestCtx: &fasthttp.RequestCtx{}}
	r.Request.SetRequestURI("/list")
	if err := list.respond(r); err != nil {
		t.Fatal(err)
	}
	if got := string(r.Response.Body()); !strings.Contains(got, "[50,11,40,30,20,10]") {
		t.Errorf("the log is %s", got)
	}
}
