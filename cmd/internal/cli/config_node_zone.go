package cli

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
)

const (
	kubernetesZoneLabel = "topology.kubernetes.io/zone"
	kubernetesTimeout   = 30 * time.Second
)

// newConfigNodeZoneCommand returns the command "config node-zone", which writes the availability
// zone of a Kubernetes node to a file for the setting cluster.zoneFile.
func newConfigNodeZoneCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "node-zone NODE FILE", Short: "Write the zone of a Kubernetes node to a file", Args: command.RequireArgs("NODE", "FILE"),
		Long: `Read the label ` + kubernetesZoneLabel + ` of a node from the Kubernetes API, and write
it to FILE for the setting cluster.zoneFile. If the node has no such label, FILE is empty.

The Helm chart runs this command in an init container. The pod's service account needs
permission to get nodes.`,
	}
	credentialsDir := cmd.Flags().String("credentials", "/var/run/secrets/kubernetes.io/serviceaccount", "`directory` with the service account's token and ca.crt")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		host, port := env.Getenv("KUBERNETES_SERVICE_HOST"), env.Getenv("KUBERNETES_SERVICE_PORT")
		if host == "" {
			return command.UsageErrorf("KUBERNETES_SERVICE_HOST is not set: run this command in a pod")
		}
		zone, err := fetchNodeZone(cmd.Context(), net.JoinHostPort(host, port), *credentialsDir, args[0])
		if err != nil {
			return fmt.Errorf("read the zone of node %s: %w", args[0], err)
		}
		if zone == "" {
			fmt.Fprintf(env.Stderr, "warning: node %s has no label %s, so this member has no zone\n", args[0], kubernetesZoneLabel)
		}
		return os.WriteFile(args[1], []byte(zone), 0o600)
	}
	return cmd
}

// fetchNodeZone returns the zone label of a node from the Kubernetes API server at addr, or "" if
// the node has none.
func fetchNodeZone(ctx context.Context, addr, credentialsDir, node string) (string, error) {
	token, tokenErr := os.ReadFile(filepath.Join(credentialsDir, "token")) //nolint:gosec // the operator chooses the path
	caPEM, caErr := os.ReadFile(filepath.Join(credentialsDir, "ca.crt"))   //nolint:gosec // the operator chooses the path
	if err := errors.Join(tokenErr, caErr); err != nil {
		return "", err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(caPEM)
	ctx, cancel := context.WithTimeout(ctx, kubernetesTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+addr+"/api/v1/nodes/"+url.PathEscape(node), nil)
	if err != nil {
		return "", err
	}
	req.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, DisableKeepAlives: true}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close() //nolint:errcheck // the body is only read
	if resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the Kubernetes API returned %s: check that the node exists and that the service account may get nodes", resp.Status)
	}
	var object struct {
		Metadata struct {
			Labels map[string]string `json:"labels"`
		} `json:"metadata"`
	}
	err = json.NewDecoder(resp.Body).Decode(&object)
	return object.Metadata.Labels[kubernetesZoneLabel], err
}
