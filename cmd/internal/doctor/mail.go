package doctor

import (
	"cmp"
	"context"
	"net"
	"strconv"

	"sojourn/cmd/internal/config"
)

// CheckSMTP reports whether the configured SMTP server is usable. connect must connect to the
// server in the same way as when an email is sent.
func CheckSMTP(ctx context.Context, c config.Mail, connect func(context.Context) error) Finding {
	const check = "mail"
	port := cmp.Or(c.Port, map[string]int{"tls": 465, "none": 25}[c.TLS], 587)
	address := net.JoinHostPort(c.Host, strconv.Itoa(port))
	if err := connect(ctx); err != nil {
		return newFinding(check, "%s: %v", address, err).withRemedy(Failure, "check the \"mail\" configuration and the SMTP server")
	}
	if c.UsesOAuth() {
		return newFinding(check, "%s is reachable, and accepts the OAuth access token", address)
	}
	return newFinding(check, "%s is reachable", address)
}
