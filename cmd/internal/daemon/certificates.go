package daemon

import (
	"context"
	"fmt"
	"slices"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/internal/textfile"
)

// certificateExpiries returns the expiry time of each configured certificate file, by configuration
// key. It reads the files on every call, because they may have been replaced since startup, and
// omits unreadable files.
func certificateExpiries(c config.Config) map[string]time.Time {
	expiries := map[string]time.Time{}
	add := func(key, file string, choose func(...time.Time) time.Time) {
		if file == "" {
			return
		}
		pem, err := textfile.ReadArmoredFile(file)
		if err != nil {
			return
		}
		certs, err := textfile.ParseCertificates(pem)
		if err != nil {
			return
		}
		var times []time.Time
		for _, item := range certs {
			times = append(times, item.NotAfter)
		}
		expiries[key] = choose(times...)
	}
	// A certificate chain expires with its earliest certificate. A CA bundle expires with its
	// latest, because it may hold both the old and the new CA.
	earliest := func(t ...time.Time) time.Time { return slices.MinFunc(t, time.Time.Compare) }
	latest := func(t ...time.Time) time.Time { return slices.MaxFunc(t, time.Time.Compare) }
	add("http.tlsCert", c.HTTP.TLSCert, earliest)
	add("cluster.tlsCert", c.Cluster.TLSCert, earliest)
	add("cluster.tlsCA", c.Cluster.TLSCA, latest)
	add("ca", c.CA, latest)
	add("mail.caFile", c.Mail.CAFile, latest)
	for i, item := range c.LDAP {
		add(fmt.Sprintf("ldap[%d].caFile", i), item.CAFile, latest)
	}
	return expiries
}

// certificateWarningPeriod is how long before a certificate's expiry the daily log warnings start.
const certificateWarningPeriod = 30 * 24 * time.Hour

// watchCertificateExpiry logs a warning for each certificate that expires soon. It checks
// immediately and then once a day, until ctx is canceled.
func (d *Daemon) watchCertificateExpiry(ctx context.Context) {
	ticker := time.NewTicker(24 * time.Hour)
	defer ticker.Stop()
	for {
		for key, expiry := range certificateExpiries(d.config.Config) {
			if remaining := time.Until(expiry); remaining < certificateWarningPeriod {
				d.config.Log.Warn("certificate expires soon: replace the file (HTTP and cluster certificates reload without a restart)",
					"certificate", key, "end", expiry.Format(time.DateOnly), "days", int(remaining.Hours()/24))
			}
		}
		if status := d.describeACME(); status != nil && status.Due && !status.Expires.IsZero() {
			d.config.Log.Warn("certificate expires soon, and ACME has not renewed it: run \"sojourn doctor\"",
				"certificate", acmeCertificateKey, "end", status.Expires.Format(time.DateOnly), "err", status.Error)
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}
