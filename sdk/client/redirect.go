package client

import (
	"net/http"
	"net/url"
	"strings"
)

const maxRedirects = 10 // as in net/http

// send sends a request. It follows a redirect only if that repeats the request at another address of the API, and
// doesn't take the key to another origin. Otherwise it returns the redirect.
func (c *Client) send(req *http.Request, k *call) (*http.Response, error) {
	own := *c.http // Options.HTTP belongs to the caller
	own.CheckRedirect = func(next *http.Request, via []*http.Request) error {
		route, _, _ := strings.Cut(k.path, "?")
		route, _ = url.PathUnescape(route) // valid, because it is part of req.URL
		same := next.Method == req.Method && strings.HasSuffix(next.URL.Path, route) &&
			next.URL.RawQuery == req.URL.RawQuery
		if !same || c.key != "" && !mayGetKey(req.URL, next.URL) || len(via) >= maxRedirects {
			return http.ErrUseLastResponse
		}
		if c.http.CheckRedirect != nil {
			return c.http.CheckRedirect(next, via)
		}
		return nil
	}
	return own.Do(req)
}

// mayGetKey reports whether to has the origin of from, or is the same host with HTTPS on the default port.
func mayGetKey(from, to *url.URL) bool {
	return strings.EqualFold(from.Host, to.Host) && (from.Scheme == to.Scheme || to.Scheme == "https")
}

// redirectTarget returns the address to which a response redirects, or "". It omits the parts that may have a secret.
func redirectTarget(resp *http.Response) string {
	to, err := resp.Location()
	if err != nil || resp.StatusCode/100 != 3 {
		return ""
	}
	to.User, to.RawQuery, to.Fragment = nil, "", ""
	return to.String()
}
