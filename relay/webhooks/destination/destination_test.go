package destination

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func addr(s string) netip.Addr { return netip.MustParseAddr(s) }

func TestPublicAddressesOnly(t *testing.T) {
	for _, s := range []string{"8.8.8.8", "93.184.216.34", "172.15.255.255", "172.32.0.1", "100.63.255.255", "2606:4700::1111", "::ffff:8.8.8.8", "64:ff9b::808:808", "2002:808:808::1"} {
		if err := (Policy{}).Check(addr(s), nil); err != nil {
			t.Errorf("%s refused: %v", s, err)
		}
	}
	for _, s := range []string{
		"127.0.0.1", "127.255.255.255", "0.0.0.0", "0.1.2.3", "10.0.0.1", "172.16.0.1", "172.31.255.255", "192.168.0.1", "169.254.169.254", "100.64.0.1", "100.127.255.255",
		"192.0.0.1", "192.0.2.1", "198.18.0.1", "198.19.255.255", "198.51.100.1", "203.0.113.9", "224.0.0.1", "239.255.255.255", "240.0.0.1", "255.255.255.255",
		"::", "::1", "fe80::1", "fe80::1%eth0", "fc00::1", "fd00:ec2::254", "fec0::1", "ff02::1", "2001:db8::1", "2001::1", "2001:0:4136:e378:8000:63bf:3fff:fdd2", "100::1", "5f00::1", "3fff::1",
		"::ffff:127.0.0.1", "::ffff:10.0.0.1", "::ffff:169.254.169.254", "::127.0.0.1", "::10.0.0.1", "::ffff:0:10.0.0.1", "64:ff9b::a00:1", "64:ff9b::7f00:1", "64:ff9b:1::a9fe:a9fe", "2002:7f00:1::", "2002:a00:1::1", "2002:a9fe:a9fe::",
	} {
		err := (Policy{}).Check(addr(s), nil)
		var r *RefusedError
		if !errors.As(err, &r) {
			t.Errorf("%s allowed", s)
		}
	}
}

func TestAllowedRangesCanBeDialled(t *testing.T) {
	allow, err := ParseAllow("10.0.0.0/8, 192.168.1.7,fd00::/8")
	if err != nil {
		t.Fatal(err)
	}
	p := Policy{Allow: func() []netip.Prefix { return allow }}
	for s, want := range map[string]bool{"10.1.2.3": true, "::ffff:10.1.2.3": true, "64:ff9b::a01:203": true, "192.168.1.7": true, "192.168.1.8": false, "fd12::1": true, "127.0.0.1": false, "8.8.8.8": true} {
		if got := p.Check(addr(s), nil) == nil; got != want {
			t.Errorf("%s: %v", s, got)
		}
	}
	p = Policy{AllowLoopback: AllowLoopback}
	for s, want := range map[string]bool{"127.0.0.1": true, "127.9.9.9": true, "::1": true, "::ffff:127.0.0.1": true, "10.0.0.1": false, "0.0.0.0": false} {
		if got := p.Check(addr(s), nil) == nil; got != want {
			t.Errorf("loopback, %s: %v", s, got)
		}
	}
}

func TestWhitelistNarrowsAndNeverWidens(t *testing.T) {
	list, err := ParseWhitelist([]string{"203.0.113.0/24", "10.0.0.1", "8.8.8.8", "::ffff:9.9.9.0/120"})
	if err != nil {
		t.Fatal(err)
	}
	for s, want := range map[string]bool{"8.8.8.8": true, "::ffff:8.8.8.8": true, "9.9.9.9": true, "8.8.4.4": false, "10.0.0.1": false, "203.0.113.5": false} {
		if got := (Policy{}).Check(addr(s), list) == nil; got != want {
			t.Errorf("%s: %v", s, got)
		}
	}
	for i, want := range []bool{true, true, false, false} {
		if got := (Policy{}).AlwaysRefused(list[i]); got != want {
			t.Errorf("unreachable %s: %v", list[i], got)
		}
	}
	if _, err := ParseWhitelist([]string{"1.2.3.4", "nonsense"}); err == nil || !strings.Contains(err.Error(), "nonsense") {
		t.Errorf("got %v", err)
	}
}

func TestParseURL(t *testing.T) {
	for raw, want := range map[string]Target{
		"https://your-app.com/webhooks/orders":  {Scheme: "https", Host: "your-app.com", Port: "443", Addr: "your-app.com:443", HostHeader: "your-app.com", RequestURI: "/webhooks/orders", TLS: true},
		"HTTP://LOCALHOST:3000":                 {Scheme: "http", Host: "localhost", Port: "3000", Addr: "localhost:3000", HostHeader: "localhost:3000", RequestURI: "/"},
		"http://127.0.0.1:8080/a%20b?x=1&y=%2F": {Scheme: "http", Host: "127.0.0.1", Port: "8080", Addr: "127.0.0.1:8080", HostHeader: "127.0.0.1:8080", RequestURI: "/a%20b?x=1&y=%2F", IP: addr("127.0.0.1")},
		"https://[2001:DB8::1]/":                {Scheme: "https", Host: "2001:db8::1", Port: "443", Addr: "[2001:db8::1]:443", HostHeader: "[2001:db8::1]", RequestURI: "/", TLS: true, IP: addr("2001:db8::1")},
		"http://a_b.example:80/ü?q=ü":           {Scheme: "http", Host: "a_b.example", Port: "80", Addr: "a_b.example:80", HostHeader: "a_b.example", RequestURI: "/%C3%BC?q=%C3%BC"},
	} {
		got, err := ParseURL(raw, false)
		if err != nil || *got != want {
			t.Errorf("%s:\n got %+v %v\nwant %+v", raw, got, err, want)
		}
	}
}

// A path and query are sent as entered. Only characters that a URL can't contain are encoded.
func TestRequestURI(t *testing.T) {
	for typed, want := range map[string]string{
		"":                               "/",
		"/":                              "/",
		"?a=1":                           "/?a=1",
		"/x?":                            "/x?",
		"/x??a":                          "/x??a",
		"/hooks/acme%2Fshop/münchen":     "/hooks/acme%2Fshop/m%C3%BCnchen",
		"/t/a%2Bb%3D/{order}":            "/t/a%2Bb%3D/%7Border%7D",
		"/a%2fb;v=1//c?to=https://a/b?c": "/a%2fb;v=1//c?to=https://a/b?c",
		"//a//":                          "//a//",
		"/./a/../b/.":                    "/./a/../b/.",
		"/%2e%2E/%7euser/%41":            "/%2e%2E/%7euser/%41",
		"/a+b c?d+e f":                   "/a+b%20c?d+e%20f",
		"/100%":                          "/100%25",
		"/%zz?%zz&%4&%41":                "/%25zz?%25zz&%254&%41",
		"/x[1]?ids[]=1&ids%5B%5D=2":      "/x%5B1%5D?ids%5B%5D=1&ids%5B%5D=2",
		"/!$&'()*+,;=:@-._~":             "/!$&'()*+,;=:@-._~",
		"/user:pw@b?e=a@b.c":             "/user:pw@b?e=a@b.c",
		"/\"<>^`|}?\"<>^`{|}":            "/%22%3C%3E%5E%60%7C%7D?%22%3C%3E%5E%60%7B%7C%7D",
		"/DOMAIN\\user":                  "/DOMAIN%5Cuser",
		"/заказ?q=日":                     "/%D0%B7%D0%B0%D0%BA%D0%B0%D0%B7?q=%E6%97%A5",
	} {
		for _, origin := range []string{"http://a.b", "HTTPS://[::1]:8080"} {
			got, err := ParseURL(origin+typed, false)
			if err != nil || got.RequestURI != want {
				t.Errorf("%s: %+v %v, want %s", origin+typed, got, err, want)
			}
			if got := EncodeURL(origin + typed); strings.HasPrefix(typed, "/") && got != origin+want {
				t.Errorf("%s is encoded as %s", origin+typed, got)
			}
		}
	}
}

func storedURL(typed string) (string, error) {
	a, err := Parse(typed, false)
	if err != nil {
		return "", err
	}
	return a.Stored, nil
}

// requestURIBefore returns what releases that stored URLs as typed send for a URL, or an error if they reject it.
func requestURIBefore(stored string) (string, error) {
	if len(stored) > MaxURL || strings.ContainsFunc(stored, func(c rune) bool { return c <= ' ' || c == 0x7f || c == '\\' }) {
		return "", errors.New("refused")
	}
	u, err := url.Parse(stored)
	if err != nil {
		return "", err
	}
	path := cmp.Or(u.EscapedPath(), "/")
	if u.RawQuery == "" && !u.ForceQuery {
		return path, nil
	}
	return path + "?" + u.RawQuery, nil
}

// For any valid input, the request has only what RFC 3986 allows. Every release sends the same request to the stored
// URL, except that earlier ones leave brackets unencoded.
func TestEveryReleaseUsesStoredURLs(t *testing.T) {
	allowed := regexp.MustCompile(`^([\w.~!$&'()*+,;=:@/?-]|%[[:xdigit:]]{2})+$`)
	brackets := strings.NewReplacer("[", "%5B", "]", "%5D")
	rng := rand.New(rand.NewPCG(1, 0))
	parts := strings.Split(`/ ? & = a B 7 % %2 %2F %zz %e4 \ | { } [ ] ^ " < > + ; : @ * ! ' ( ) , . .. ~ $ ü 日 // `, " ")
	parts[len(parts)-1] = " "
	for range 20_000 {
		typed := "https://a.example"
		for i := range rng.IntN(12) {
			if i == 0 {
				typed += []string{"/", "?"}[rng.IntN(2)]
			}
			typed += parts[rng.IntN(len(parts))]
		}
		target, err := ParseURL(typed, false)
		if err != nil && strings.HasSuffix(typed, " ") {
			continue
		}
		if err != nil {
			t.Fatalf("%q: %v", typed, err)
		}
		stored, err := storedURL(typed)
		if err != nil {
			t.Fatalf("%q: %v", typed, err)
		}
		again, err := ParseURL(stored, false)
		before, errBefore := requestURIBefore(stored)
		if err != nil || errBefore != nil || *again != *target || brackets.Replace(before) != target.RequestURI ||
			!allowed.MatchString(target.RequestURI) {
			t.Fatalf("%q is stored as %q: sent to %q, before to %q, want %q; %v, %v", typed, stored, again.RequestURI, before, target.RequestURI, err, errBefore)
		}
	}
}

func TestStoredURL(t *testing.T) {
	for typed, want := range map[string]string{
		"HTTPS://Shop.example":                           "HTTPS://Shop.example",
		"https://a.b?x=1":                                "https://a.b?x=1",
		"https://a.b/%2f//x[1]?a=b+c&d=%zz":              "https://a.b/%2f//x[1]?a=b+c&d=%25zz",
		`https://a.b/my hook\1`:                          "https://a.b/my%20hook%5C1",
		"MAILTO:ops@example.com":                         "mailto:ops@example.com",
		"mailto:ops@example.com,all@example.com":         "mailto:ops@example.com,all@example.com",
		"mailto:ops@example.com?from=al@example.com":     "",
		"mailto:ops@example.com\r\nBcc: all@example.com": "",
		"https://a.b/\n":                                 "",
		"https://a.b/ ":                                  "",
		"https://a.b/" + strings.Repeat(" ", 1000) + "x": "",
	} {
		if got, err := storedURL(typed); got != want || (err == nil) != (want != "") {
			t.Errorf("%q: %q, %v", typed, got, err)
		}
	}
}

func TestParseURLRejectsInvalidURLs(t *testing.T) {
	for _, raw := range []string{
		"", "your-app.com/hook", "ftp://a.b/", "//a.b/", "http:///x", "http://", "mailto:a@b", "http://user:pw@a.b/", "http://@a.b/", "http://a.b/#x", "http://a.b#", "http://a b/", "http://a.b/\n", "http://a.b\\@c.d/", "http://a.b\\c", "http://a.b/ ", " http://a.b/", "http://a.b /", "http://a.b/\x7f", "http:/a.b/", "http:a.b//c", "/x//a.b/", "?http://a.b/",
		"http://2130706433/", "http://0177.0.0.1/", "http://0x7f.1/", "http://127.1/", "http://0x7f000001/", "http://1.2.3.4.5/", "http://1.2.3.256/", "http://a.0x1/", "http://127.0.0.1./", "http://a.b./", "http://.a/", "http://a..b/",
		"http://a.b:0/", "http://a.b:65536/", "http://a.b:/", "http://a.b:x/", "http://[fe80::1%25eth0]/", "http://[::1/", "http://ü.de/", "http://a%2eb/", "http://" + strings.Repeat("a", 64) + ".b/", "http://a.b/" + strings.Repeat("x", 2048),
	} {
		_, err := ParseURL(raw, false)
		var e *relay.Error
		if !errors.As(err, &e) || e.Field != "url" || e.Message == "" {
			t.Errorf("%q: %v", raw, err)
		}
	}
	if _, err := ParseURL("http://a.b/", true); err == nil {
		t.Error("http taken where https is required")
	}
}

func FuzzParseURL(f *testing.F) {
	for _, s := range []string{"https://a.b/c?d", "http://[::1]:80/", "http://127.1/", "http://a.b:99999", "http://a@b/", "http://ü/"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		got, err := ParseURL(raw, false)
		if err != nil {
			var e *relay.Error
			if !errors.As(err, &e) {
				t.Errorf("%T", err)
			}
			return
		}
		host, port, err := net.SplitHostPort(got.Addr)
		if err != nil || host != got.Host || port != got.Port {
			t.Errorf("%q: address %q", raw, got.Addr)
		}
		if again, err := ParseURL(got.Scheme+"://"+got.Addr+got.RequestURI, false); len(got.RequestURI) < MaxURL/2 && (err != nil || again.RequestURI != got.RequestURI) {
			t.Errorf("%q: encoded twice, %+v %v", raw, again, err)
		}
		if got.RequestURI[0] != '/' {
			t.Errorf("%q: request URI %q", raw, got.RequestURI)
		}
		for _, s := range []string{got.RequestURI, got.HostHeader} {
			for i := range len(s) {
				if s[i] <= ' ' || s[i] >= 0x7f {
					t.Errorf("%q: %q would break the request", raw, s)
				}
			}
		}
	})
}

func FuzzCheck(f *testing.F) {
	for _, s := range []string{"127.0.0.1", "::ffff:10.0.0.1", "64:ff9b::1"} {
		b := addr(s).As16()
		f.Add(b[:])
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		a, ok := netip.AddrFromSlice(b)
		if !ok {
			return
		}
		err := (Policy{}).Check(a, nil)
		u := a.Unmap()
		if err == nil && (u.IsLoopback() || u.IsPrivate() || u.IsLinkLocalUnicast() || u.IsMulticast() || u.IsUnspecified()) {
			t.Errorf("%s allowed", a)
		}
		if (Policy{Allow: func() []netip.Prefix { return []netip.Prefix{netip.PrefixFrom(a, a.BitLen())} }}).Check(a, []netip.Prefix{netip.PrefixFrom(addr("192.0.2.77"), 32)}) == nil && u != addr("192.0.2.77") {
			t.Errorf("%s: a whitelist widened", a)
		}
	})
}
