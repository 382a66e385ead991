package relay

import (
	"cmp"
	"fmt"
)

// failureTexts has the text for each code at the start of an attempt's error, and whether the details that follow the
// code add something for the reader.
var failureTexts = map[AttemptCode]struct {
	text     string
	detailed bool
}{
	AttemptConnectionFailed:   {"the connection failed", true},
	AttemptConnectionRefused:  {"the connection was refused", false},
	AttemptConnectionReset:    {"the receiver closed the connection", false},
	AttemptDestinationRefused: {"the address is not allowed", true},
	AttemptDNS:                {"the host name was not found", true},
	AttemptFilter:             {"the filter failed", true},
	AttemptGivenUp:            {"somebody stopped its retries", false},
	AttemptExpired:            {"the retention ended before it was delivered", false},
	AttemptBacklogFull:        {"the receiver was down, and too many deliveries were waiting", false},
	AttemptInternal:           {"internal error", true},
	AttemptPlugin:             {"a plugin failed", true},
	AttemptProtocol:           {"the response was not valid HTTP", true},
	AttemptProxy:              {"the egress proxy failed", true},
	AttemptTimeout:            {"the receiver did not answer in time", false},
	AttemptTLS:                {"the TLS connection failed", true},
	AttemptToken:              {"there is no access token", true},
}

// DescribeFailure returns why an attempt failed, as a part of a sentence, such as "HTTP 401".
func DescribeFailure(statusCode int, err string) string {
	e := ParseAttemptError(err)
	detail := e.Explanation()
	known, ok := failureTexts[e.Code]

	switch {
	case e.Code == AttemptStatus && detail != "" && !e.QuotesRule:
		return fmt.Sprintf("HTTP %d (%s)", e.Status, detail)
	case e.Code == AttemptStatus:
		return fmt.Sprint("HTTP ", e.Status)
	case e.Code == AttemptRule:
		return fmt.Sprintf("HTTP %d (%s)", statusCode, cmp.Or(detail, e.FullCode()))
	case ok && known.detailed && detail != "":
		return known.text + " (" + detail + ")"
	case ok:
		return known.text
	case err == "" && statusCode != 0:
		return fmt.Sprint("HTTP ", statusCode)
	}
	return err
}
