package daemon

import (
	"context"
	"fmt"
	"slices"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/textfile"
)

// certificateEnds tells when the certificates run out that a configuration names, by its keys.
// They are read anew, for their files may be others than at the start; what cannot be read is
// left out.
func certificateEnds(c config.Config) map[string]time.Time {
	ends := map[string]time.Time{}
	look := func(key, file string, choose func(...time.Time) time.Time) {
		if file == "" {
			return
		}
		text, err := textfile.ReadArmour(file)
		if err != nil {
			return
		}
		all, err := textfile.Certificates(text)
		if err != nil {
			return
		}
		var times []time.Time
		for _, one := range all {
			times = append(times, one.NotAfter)
		}
		ends[key] = choose(times...)
	}
	// Of a chain one is enough to end it. Of authorities the old one may stand beside the new.
	first := func(t ...time.Time) time.Time { return slices.MinFunc(t, time.Time.Compare) }
	last := func(t ...time.Time) time.Time { return slices.MaxFunc(t, time.Time.Compare) }
	look("http.tlsCert", c.HTTP.TLSCert, first)
	look("cluster.tlsCert", c.Cluster.TLSCert, first)
	look("cluster.tlsCA", c.Cluster.TLSCA, last)
	look("ca", c.CA, last)
	look("mail.caFile", c.Mail.CAFile, last)
	for i, one := range c.LDAP {
		look(fmt.Sprintf("ldap[%d].caFile", i), one.CAFile, last)
	}
	return ends
}

// renewTime is how long before its end the log asks for a new certificate, once a day.
const renewTime = 30 * 24 * time.Hour

// warnOfCertificates says at once, and then once a day, which certificates run out.
func (d *Daemon) warnOfCertificates(ctx context.Context) {
	day := time.NewTicker(24 * time.Hour)
	defer day.Stop()
	for {
		for key, end := range certificateEnds(d.config.Config) {
			if left := time.Until(end); left < renewTime {
				d.config.Log.Warn("certificate expires soon: replace the file (HTTP and cluster certificates reload without a restart)",
					"certificate", key, "end", end.Format(time.DateOnly), "days", int(left.Hours()/24))
			}
		}
		select {
		case <-day.C:
		case <-ctx.Done():
			return
		}
	}
}
