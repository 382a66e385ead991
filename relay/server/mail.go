package server

import (
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/internal/deliver/mail"
)

// mailFlags name the SMTP server for webhooks with an e-mail address.
type mailFlags struct {
	SMTPURL          string `name:"smtp-url" placeholder:"URL" secret:"" help:"Mail server for webhooks with a mailto: URL: smtp://user@host:587 (with STARTTLS) or smtps://user@host:465. With ?tls=off, smtp:// is not encrypted."`
	SMTPPasswordFile string `name:"smtp-password-file" type:"path" help:"File with the password for --smtp-url. Without it, the password can be in the URL: use the environment variable then."`
	SMTPFrom         string `name:"smtp-from" placeholder:"ADDRESS" help:"Sender of all mails. Default: the user of --smtp-url, if that is an address."`
	SMTPCA           string `name:"smtp-ca" type:"path" help:"CA certificates (PEM) to verify the mail server with, instead of the system's."`
	SMTPHelo         string `name:"smtp-helo" placeholder:"DOMAIN" help:"Name with which the node greets the mail server. Default: the machine's name if it has a domain, or else its IP address."`
	SMTPConnections  int    `name:"smtp-connections" default:"3" help:"Maximum connections from this node to the mail server, for all webhooks together."`
}

func (f *mailFlags) mistakes() []flagMistake {
	return []flagMistake{
		{f.SMTPHelo != "" && !mail.ValidDomain(f.SMTPHelo), "--smtp-helo must be a name with a domain, such as hooks.example.com"},
		{f.SMTPURL != "" && f.SMTPConnections < 1, "--smtp-connections must be 1 or more"},
	}
}

// mailServer returns the mail server, or nil if none is set.
func (f *mailFlags) mailServer() (*mail.Server, error) {
	if f.SMTPURL == "" {
		return nil, nil
	}
	opt := mail.Options{URL: f.SMTPURL, From: f.SMTPFrom, Hello: f.SMTPHelo, Connections: f.SMTPConnections}
	if f.SMTPPasswordFile != "" {
		b, err := userinput.ReadText(f.SMTPPasswordFile)
		if err != nil {
			return nil, fmt.Errorf("read --smtp-password-file: %w", err)
		}
		opt.Password = strings.TrimRight(string(b), "\r\n")
	}
	if f.SMTPCA != "" {
		var err error
		if opt.CAs, err = userinput.ReadPool("--smtp-ca", f.SMTPCA); err != nil {
			return nil, err
		}
	}
	s, err := mail.NewServer(opt)
	if err != nil {
		return nil, userinput.Mistake("--smtp-url " + err.Error())
	}
	return s, nil
}
