package doctor

import (
	"bytes"
	"fmt"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/internal/textfile"
)

// CheckCAFiles warns about configured CA certificate files that contain a private key or an expired
// certificate.
func CheckCAFiles(now time.Time, c config.Config) []Finding {
	const check = "certificates"
	type setting struct{ key, file string }
	settings := []setting{{"ca", c.CA}, {"mail.caFile", c.Mail.CAFile}}
	for i, entry := range c.LDAP {
		settings = append(settings, setting{fmt.Sprintf("ldap[%d].caFile", i), entry.CAFile})
	}
	var findings []Finding
	for _, s := range settings {
		data, err := textfile.ReadArmoredFile(s.file)
		if s.file == "" || err != nil { // an unreadable file is already reported as a configuration error
			continue
		}
		if bytes.Contains(data, []byte("PRIVATE KEY-----")) {
			findings = append(findings, newFinding(check, "%s: %s contains a private key", s.key, s.file).withRemedy(Warning, "remove everything except certificates from the file"))
		}
		certs, _ := textfile.ParseCertificates(data)
		for _, entry := range certs {
			if now.After(entry.NotAfter) {
				findings = append(findings, newFinding(check, "%s: the CA certificate %s expired on %s", s.key, entry.Subject, entry.NotAfter.Format(time.DateOnly)).
					withRemedy(Warning, "put its replacement into "+s.file))
			}
		}
	}
	return findings
}
