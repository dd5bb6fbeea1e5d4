package daemon

import (
	"strings"

	"sojourn/cluster/placement"
	"sojourn/cmd/internal/autotls"
	"sojourn/http/server"
	"sojourn/http/wire"
)

// acmeCertificateKey names the certificate from ACME in metrics and logs.
const acmeCertificateKey = "acme"

// openACME sets up automatic HTTPS, if it is enabled.
func (d *Daemon) openACME() (err error) {
	c := d.config
	if !c.ACME.Enabled {
		return nil
	}
	transport := transportTo(d.network, c.ACME.Directory)
	d.addCleanup(withNilError(transport.CloseIdleConnections))
	d.certificate, err = autotls.New(autotls.Config{
		Domain:    strings.ToLower(c.HTTP.PublicHost()),
		Directory: c.ACME.Directory,
		Email:     c.ACME.Email,
		Transport: transport,
		Store:     d.store,
		Secret:    c.Secret,
		MayOrder:  func() bool { return d.store.Metrics().Leader && d.store.Supports(placement.FeatureACME) },
		Now:       d.clock.Now,
		Log:       c.componentLog("acme"),
	})
	return err
}

// serverTLS returns the source of the HTTP server's certificate, or nil if it serves plain HTTP.
func (d *Daemon) serverTLS() *server.TLS {
	if d.certificate == nil {
		return serverTLSFiles(d.config.HTTP)
	}
	return &server.TLS{GetCertificate: d.certificate.GetCertificate, ExtraProtocols: []string{autotls.ALPNProtocol}}
}

// describeACME returns the status of the certificate from ACME, or nil if ACME is not enabled.
func (d *Daemon) describeACME() *wire.Certificate {
	if d.certificate == nil {
		return nil
	}
	status := d.certificate.Status()
	if status.Due && !d.store.Supports(placement.FeatureACME) {
		status.Error = "ACME needs the feature level of release " + placement.CurrentRelease
	}
	return &status
}
