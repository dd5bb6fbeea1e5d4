package doctor

import (
	"cmp"
	"context"
	"net"
	"strconv"

	"sojourn/cmd/internal/config"
)

// Mail looks whether the configured mail server takes a connection as mails need it, which
// ask tries.
func Mail(ctx context.Context, c config.Mail, ask func(context.Context) error) Finding {
	const check = "mail"
	port := cmp.Or(c.Port, map[string]int{"tls": 465, "none": 25}[c.TLS], 587)
	address := net.JoinHostPort(c.Host, strconv.Itoa(port))
	if err := ask(ctx); err != nil {
		return well(check, "%s: %v", address, err).but(Fault, "check the \"mail\" configuration and the SMTP server")
	}
	return well(check, "%s is reachable", address)
}
