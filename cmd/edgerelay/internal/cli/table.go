package cli

import (
	"bufio"
	"fmt"
	"io"
	"iter"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Table prints rows in aligned columns. It prints after every 200 rows, so that a long list appears before its end is
// known.
type Table struct {
	w    *tabwriter.Writer
	rows int
}

// NewTable returns a table that has printed its heading.
func NewTable(w io.Writer, columns ...string) *Table {
	t := &Table{w: tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)}
	t.Row(columns...)
	return t
}

// Row prints a row. A cell can't start another cell or row.
func (t *Table) Row(cells ...string) {
	plain := make([]string, len(cells))
	for i, cell := range cells {
		plain[i] = StripControl(cell)
	}
	fmt.Fprintln(t.w, strings.Join(plain, "\t")) // flush returns the error
	if t.rows++; t.rows%200 == 0 {
		t.w.Flush()
	}
}

// Flush prints the remaining rows.
func (t *Table) Flush() error { return t.w.Flush() }

// PrintPairs prints names and values, one pair per line. Pairs with an empty value are left out.
func PrintPairs(w io.Writer, namesAndValues ...string) {
	t := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	for i := 0; i+1 < len(namesAndValues); i += 2 {
		if namesAndValues[i+1] != "" {
			fmt.Fprintf(t, "%s\t%s\n", namesAndValues[i], StripControl(namesAndValues[i+1]))
		}
	}
	t.Flush() // w is a buffer
}

// PrintList prints a list as a JSON array or as a table. If limit is 0, it prints all rows. If there are more cells
// than columns, they continue the last column on lines of their own.
func PrintList[T any](s *Session, rows iter.Seq2[*T, error], limit int, answer func(*T) client.Answer, columns []string, cells func(*T) []string) error {
	if limit < 0 {
		return userinput.Mistake("--limit must be 0, for all, or more")
	}
	defer s.noteEmptyList() // below the heading
	out := bufio.NewWriter(s.Out)
	defer out.Flush()
	n := 0
	var t *Table
	if !s.JSON {
		t = NewTable(out, columns...)
	}
	for row, err := range rows {
		if err != nil {
			return err
		}
		s.PrintWarnings(answer(row).Warnings)
		if t != nil {
			all := cells(row)
			last := min(len(all), len(columns))
			t.Row(all[:last]...)
			for _, more := range all[last:] {
				t.Row(append(make([]string, len(columns)-1), more)...)
			}
		} else {
			fmt.Fprintf(out, "%c\n%s", "[,"[min(n, 1)], answer(row).Raw)
		}
		if n++; n == limit {
			break
		}
	}
	if t != nil {
		return t.Flush()
	}
	if n == 0 {
		fmt.Fprint(out, "[")
	}
	_, err := fmt.Fprint(out, "\n]\n")
	return err
}

// describeEmptyList returns the note for a list without rows. By default, it says since when events are stored.
func (s *Session) describeEmptyList(storedSince time.Time) string {
	if s.IfListIsEmpty != "" {
		return s.IfListIsEmpty
	}
	if storedSince.IsZero() {
		return "nothing found; there are no recent events, and older ones are no longer stored"
	}

	wholeSeconds := storedSince.Add(time.Second - time.Millisecond).Truncate(time.Second)
	return "nothing found; events are stored back to " + LocalTime(wholeSeconds) + ", so older ones can't be searched"
}

func (s *Session) noteEmptyList() {
	if s.emptyListNote != "" && !s.JSON {
		fmt.Fprintln(s.Err, "note: "+s.emptyListNote)
	}
	s.emptyListNote = ""
}

// Collect returns all rows of a list.
func Collect[T any](rows iter.Seq2[*T, error]) (all []*T, _ error) {
	for row, err := range rows {
		if err != nil {
			return nil, err
		}
		all = append(all, row)
	}
	return all, nil
}
