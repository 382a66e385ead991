package userinput

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Duration is the value of a flag that may be given in days.
type Duration time.Duration

// UnmarshalText accepts days ("7d") and what time.ParseDuration accepts.
func (d *Duration) UnmarshalText(text []byte) error {
	s := string(text)
	if days, ok := strings.CutSuffix(s, "d"); ok {
		n, err := strconv.Atoi(days)
		if err != nil || n < 1 || n > 3650 {
			return fmt.Errorf("%q is not a number of days from 1d to 3650d", s)
		}
		*d = Duration(time.Duration(n) * 24 * time.Hour)
		return nil
	}
	parsed, err := time.ParseDuration(s)
	if err != nil {
		return fmt.Errorf("%q is not a duration such as 7d or 36h", s)
	}
	*d = Duration(parsed)
	return nil
}
