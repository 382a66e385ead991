package source

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/omnisales/edgerelay/relay/input/userinput"
)

var libpqTLSVersions = map[string]uint16{
	"": 0, "tlsv1": tls.VersionTLS10, "tlsv1.1": tls.VersionTLS11, "tlsv1.2": tls.VersionTLS12,
	"tlsv1.3": tls.VersionTLS13,
}

// securePostgres applies the security parameters of libpq that pgx lacks, or refuses them.
func securePostgres(config *pgx.ConnConfig) error {
	if !slices.Contains([]string{"", "disable", "allow", "prefer"}, takeSetting(config, "gssencmode")) {
		return badParameter("gssencmode", "must be disable or prefer, because the reader has no GSSAPI. "+
			"Use sslmode=verify-full")
	}
	if takeSetting(config, "requirepeer") != "" && strings.HasPrefix(config.Host, "/") {
		return badParameter("requirepeer", "is not supported. Remove it, and protect the socket's directory")
	}

	oldest, ok := libpqTLSVersions[strings.ToLower(takeSetting(config, "ssl_min_protocol_version"))]
	if !ok {
		return badParameter("ssl_min_protocol_version", "must be TLSv1.2 or TLSv1.3")
	}
	oldest = max(oldest, tls.VersionTLS12)
	newest, ok := libpqTLSVersions[strings.ToLower(takeSetting(config, "ssl_max_protocol_version"))]
	if !ok || newest != 0 && newest < oldest {
		return badParameter("ssl_max_protocol_version", "must be TLSv1.2 or TLSv1.3, and not below the minimum")
	}
	lists := revocationLists{file: takeSetting(config, "sslcrl"), directory: takeSetting(config, "sslcrldir")}

	secure := config.TLSConfig
	if secure == nil && len(config.Fallbacks) > 0 { // sslmode=allow
		secure = config.Fallbacks[0].TLSConfig
	}
	if secure == nil {
		return nil
	}
	secure.MinVersion = oldest
	secure.MaxVersion = newest

	verifies := !secure.InsecureSkipVerify || secure.VerifyPeerCertificate != nil
	if !verifies {
		return nil
	}
	secure.VerifyConnection = lists.check
	if _, err := lists.read(); err != nil {
		return badParameter("sslcrl or sslcrldir", "must name revocation lists (PEM): "+err.Error())
	}
	return nil
}

// revocationLists has sslcrl and sslcrldir. They are read for each connection, because CAs replace them often.
type revocationLists struct{ file, directory string }

func (r revocationLists) read() (lists []*x509.RevocationList, err error) {
	var files []string
	if r.directory != "" {
		files, _ = filepath.Glob(filepath.Join(r.directory, "*.r[0-9]*"))
		if files == nil {
			return nil, errors.New(r.directory + " has no lists that `openssl rehash` has named")
		}
	}
	if r.file != "" {
		files = append(files, r.file)
	}

	for _, file := range files {
		text, err := userinput.ReadText(file)
		if err != nil {
			return nil, err
		}

		block, rest := pem.Decode(text)
		if block == nil {
			return nil, errors.New(file + " is not PEM")
		}
		for ; block != nil; block, rest = pem.Decode(rest) {
			list, err := x509.ParseRevocationList(block.Bytes)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", file, err)
			}
			lists = append(lists, list)
		}
	}
	return lists, nil
}

// check returns an error if a certificate of the server is revoked.
func (r revocationLists) check(state tls.ConnectionState) error {
	lists, err := r.read()
	for _, c := range append(slices.Concat(state.VerifiedChains...), state.PeerCertificates...) {
		hasSerial := func(e x509.RevocationListEntry) bool { return e.SerialNumber.Cmp(c.SerialNumber) == 0 }
		for _, list := range lists {
			sameIssuer := bytes.Equal(list.RawIssuer, c.RawIssuer)
			if sameIssuer && slices.ContainsFunc(list.RevokedCertificateEntries, hasSerial) {
				return fmt.Errorf("the certificate of %q is revoked", c.Subject)
			}
		}
	}
	return err
}
