package sender

import (
	"cmp"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/aws/smithy-go/aws-http-auth/credentials"
	"github.com/aws/smithy-go/aws-http-auth/sigv4"
	v4 "github.com/aws/smithy-go/aws-http-auth/v4"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/token"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// awsSigner signs requests with AWS Signature Version 4. The library has no code that looks for the credentials of the
// machine.
type awsSigner struct {
	auth   *relay.Auth
	key    token.AWSCredentials // the webhook's own
	isS3   bool
	signer *sigv4.Signer
}

// s3Services sign a path as the key of an object. All others normalize it, and encode it a second time.
var s3Services = []string{"s3", "s3-object-lambda", "s3-outposts", "s3express"}

func newAWSSigner(a *relay.Auth, secret string) *awsSigner {
	s := &awsSigner{auth: a, isS3: slices.Contains(s3Services, a.Service)}
	s.key = token.AWSCredentials{KeyID: a.User, Secret: secret}
	s.signer = sigv4.New(func(o *v4.SignerOptions) {
		o.HeaderRules = awsHeaderRules{}
		o.DisableDoublePathEscape = s.isS3
		o.AddPayloadHashHeader = true // S3 and OpenSearch Serverless demand it
	})
	return s
}

// awsHeaderRules leaves out the headers that AWS doesn't read, because proxies may change them.
type awsHeaderRules struct{}

// IsSigned implements v4.SignedHeaderRules.
func (awsHeaderRules) IsSigned(name string) bool {
	return name == "host" || strings.HasPrefix(name, "content-") || strings.HasPrefix(name, "x-amz")
}

// sign returns a signed copy of a request, and the signature in it.
func (s *awsSigner) sign(req wire.Request, c token.AWSCredentials) (_ *wire.Request, signature string, err error) {
	own := s.auth.Headers()
	target := *req.Target
	target.RequestURI = s.encodeTarget(relay.JoinPath(target.RequestURI, req.Path))
	req.Target = &target
	req.Path = ""

	described := &http.Request{
		Method: cmp.Or(req.Method, http.MethodPost),
		Host:   target.HostHeader,
		URL:    s.signedURL(target.RequestURI),
		Header: http.Header{},
	}
	lines := string(req.HeaderLines)
	req.HeaderLines = nil
	for line := range strings.Lines(lines) {
		name, value, _ := strings.Cut(line, ":")
		if !slices.Contains(own, http.CanonicalHeaderKey(name)) {
			req.HeaderLines = append(req.HeaderLines, line...)
			described.Header.Add(name, collapseSpaces(value))
		}
	}

	// A bucket with Object Lock demands a checksum. Many servers with the API of S3 know only this one.
	if s.auth.Service == "s3" && described.Header.Get("Content-MD5") == "" {
		sum := md5.Sum(req.Body)
		described.Header.Set("Content-MD5", base64.StdEncoding.EncodeToString(sum[:]))
		own = append(slices.Clip(own), "Content-MD5")
	}

	hash := sha256.Sum256(req.Body)
	err = s.signer.SignRequest(&sigv4.SignRequestInput{
		Request:     described,
		PayloadHash: hash[:],
		Credentials: credentials.Credentials{AccessKeyID: c.KeyID, SecretAccessKey: c.Secret, SessionToken: c.Session},
		Service:     s.auth.Service,
		Region:      s.auth.Region,
		Time:        time.Now(),
	})
	if err != nil {
		return nil, "", err
	}

	for _, name := range own {
		req.HeaderLines = headerLine(req.HeaderLines, name, described.Header.Get(name))
	}
	_, signature, _ = strings.Cut(described.Header.Get("Authorization"), " Signature=")
	return &req, signature, nil
}

// encodeTarget encodes a query, and a path for S3, as the SDKs of AWS do. Servers disagree about the signature of any
// other form, such as a plain "+" or "=" in a key.
func (s *awsSigner) encodeTarget(target string) string {
	target, query, _ := strings.Cut(target, "?")
	if s.isS3 {
		target = strings.ReplaceAll(encodeStrictly(target, url.PathUnescape), "%2F", "/")
	}

	separator := "?"
	for parameter := range strings.FieldsFuncSeq(query, func(r rune) bool { return r == '&' }) {
		name, value, hasValue := strings.Cut(parameter, "=")
		target += separator + encodeStrictly(name, url.QueryUnescape)
		if hasValue {
			target += "=" + encodeStrictly(value, url.QueryUnescape)
		}
		separator = "&"
	}
	return target
}

// encodeStrictly decodes a text if it can, and percent-encodes all but the unreserved characters of RFC 3986.
func encodeStrictly(text string, decode func(string) (string, error)) string {
	if plain, err := decode(text); err == nil {
		text = plain
	}
	return strings.ReplaceAll(url.QueryEscape(text), "+", "%20")
}

// signedURL returns a request's path and query as the service sees them when it checks the signature.
func (s *awsSigner) signedURL(target string) *url.URL {
	sent, query, _ := strings.Cut(target, "?")
	u := &url.URL{RawPath: sent, RawQuery: query}
	if !s.isS3 {
		u.RawPath = path.Clean(sent)
		if strings.HasSuffix(sent, "/") && u.RawPath != "/" {
			u.RawPath += "/"
		}
	}

	u.Path, _ = url.PathUnescape(u.RawPath) // the paths of webhooks and plugins have been validated
	return u
}

// collapseSpaces returns the form of a header's value that is signed.
func collapseSpaces(value string) string {
	return strings.Join(strings.FieldsFunc(value, func(r rune) bool { return r <= ' ' }), " ")
}
