package doctor

import (
	"bytes"
	"fmt"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/textfile"
)

// Authorities says what is doubtful in files of authorities that can be used.
func Authorities(now time.Time, c config.Config) []Finding {
	const check = "certificates"
	type setting struct{ key, file string }
	settings := []setting{{"ca", c.CA}, {"mail.caFile", c.Mail.CAFile}}
	for i, one := range c.LDAP {
		settings = append(settings, setting{fmt.Sprintf("ldap[%d].caFile", i), one.CAFile})
	}
	var all []Finding
	for _, s := range settings {
		text, err := textfile.ReadArmour(s.file)
		if s.file == "" || err != nil { // which is a fault, and told as one
			continue
		}
		if bytes.Contains(text, []byte("PRIVATE KEY-----")) {
			all = append(all, well(check, "%s: %s contains a private key", s.key, s.file).but(Warning, "remove everything except certificates from the file"))
		}
		found, _ := textfile.Certificates(text)
		for _, one := range found {
			if now.After(one.NotAfter) {
				all = append(all, well(check, "%s: the CA certificate %s expired on %s", s.key, one.Subject, one.NotAfter.Format(time.DateOnly)).
					but(Warning, "put its replacement into "+s.file))
			}
		}
	}
	return all
}
