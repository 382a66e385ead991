package server

import (
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/relay/internal/deliver/mail"
	"github.com/omnisales/edgerelay/relay/userinput"
)

// mailFlags name the SMTP server for webhooks with an e-mail address.
type mailFlags struct {
	SMTPURL          string `name:"smtp-url" placeholder:"URL" secret:"" help:"Mail server for webhooks with a mailto: URL: smtp://user@host:587 (with STARTTLS) or smtps://user@host:465. With ?tls=off, smtp:// is not encrypted."`
	SMTPPasswordFile string `name:"smtp-password-file" type:"path" help:"File with the password for --smtp-url. Without it, the password can be in the URL: use the environment variable then."`
	SMTPFrom         string `name:"smtp-from" placeholder:"ADDRESS" help:"Sender of all mails. Default: the user of --smtp-url, if that is an address."`
}

// mailServer returns the mail server, or nil if none is set.
func (f *mailFlags) mailServer() (*mail.Server, error) {
	if f.SMTPURL == "" {
		return nil, nil
	}
	password := ""
	if f.SMTPPasswordFile != "" {
		b, err := userinput.ReadText(f.SMTPPasswordFile)
		if err != nil {
			return nil, fmt.Errorf("read --smtp-password-file: %w", err)
		}
		password = strings.TrimRight(string(b), "\r\n")
	}
	s, err := mail.NewServer(f.SMTPURL, password, f.SMTPFrom)
	if err != nil {
		return nil, userinput.Mistake("--smtp-url " + err.Error())
	}
	return s, nil
}
