package daemon

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"sojourn/cmd/internal/secret"
	"sojourn/http/wire"
)

// The limits on the test of a public URL.
const (
	probeTimeout  = 5 * time.Second
	maxProbeBytes = 1 << 10
)

// proveCluster implements admin.Cluster.Prove. A copy of the cluster can have the same secret, but has another ID.
func (d *Daemon) proveCluster(challenge string) (string, error) {
	id, err := d.store.Cluster.ReadID()
	mac := hmac.New(sha256.New, d.config.Secret.Original().Derive(secret.ClusterProof))
	mac.Write(append(id[:], challenge...))
	return hex.EncodeToString(mac.Sum(nil)), err
}

// probePublicURL implements admin.URLProber. It follows no redirect, and its errors quote nothing that the host sends.
func (d *Daemon) probePublicURL(ctx context.Context, origin string) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	challenge := rand.Text()
	expected, err := d.proveCluster(challenge)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, origin+d.config.HTTP.Path+"/json/serverinfo/proof?challenge="+challenge, nil)
	if err != nil {
		return err
	}
	transport := transportTo(d.network, origin)
	defer transport.CloseIdleConnections()
	response, err := transport.RoundTrip(request)
	if err != nil {
		return explainProbeError(err)
	}
	defer response.Body.Close() //nolint:errcheck // nothing was written
	var received wire.ClusterProof
	_ = json.NewDecoder(io.LimitReader(response.Body, maxProbeBytes)).Decode(&received) // anything else is no proof
	switch {
	case response.StatusCode/100 == 3:
		return errors.New("it redirects to another URL, so enter that one")
	case response.StatusCode != http.StatusOK:
		return fmt.Errorf("the response has HTTP status %d, so check that the proxy forwards %s/ to this cluster", response.StatusCode, d.config.HTTP.Path)
	case received.Proof != expected:
		return errors.New("another server responds there")
	}
	return nil
}

func explainProbeError(err error) error {
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return errors.New("DNS does not resolve the host name, so check its spelling")
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return errors.New("its certificate is expired, for another name, or from a CA that the setting ca does not list")
	}
	return errors.New("the connection has failed, so check the scheme, the port and any firewall")
}
