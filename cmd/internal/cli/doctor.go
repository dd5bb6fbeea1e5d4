package cli

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"runtime/debug"
	"slices"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon"
	"sojourn/cmd/internal/doctor"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/textfile"
)

// doctorCheckTimeout is the time limit for each check. A service that does not respond in this time
// counts as unreachable.
const doctorCheckTimeout = 5 * time.Second

func newDoctorCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "doctor", Short: "Diagnose problems with a server's setup",
		Long: `Diagnose current and upcoming problems with a server's setup, using the same flags,
environment variables and configuration file as "sojourn serve". The command checks the
cluster secret, disk, memory, ports and certificates, and tests the connections to the other
members, the SMTP server and the LDAP servers.

If the server is running, pass its URL with --server. The command then also compares the
clocks and releases of all members, and reports outdated built-in journeys, duplicate
email addresses, and realms with weaker security settings than a new realm.

The command changes nothing, sends no email and logs no user in. Each line of the report
starts with "ok", "warning" or "fault", and each problem comes with a suggested fix. The
exit code is 1 if any check reports "fault".`,
		Args: command.RequireArgs(),
	}
	flags := addConfigFlags(cmd)
	member := command.Member{Env: env}
	cmd.Flags().StringVar(&member.Server, "server", "", "`URL` of the server, if it is running")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		findings, err := runDoctorChecks(cmd.Context(), env, flags, member)
		if err != nil {
			return err
		}
		return reportFindings(env, findings, *asJSON)
	}
	return cmd
}

// reportFindings prints the findings, and returns an error if any of them is a failure.
func reportFindings(env command.Env, findings []doctor.Finding, asJSON bool) (err error) {
	if asJSON {
		err = command.WriteJSON(env.Stdout, findings)
	} else {
		err = printFindings(env, findings)
	}
	failures := 0
	for _, f := range findings {
		if f.Severity == doctor.Failure {
			failures++
		}
	}
	if err == nil && failures > 0 {
		err = fmt.Errorf("faults: %d; see the lines marked \"fault\" for what to do", failures)
	}
	return err
}

func printFindings(env command.Env, findings []doctor.Finding) error {
	t := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
	for _, f := range findings {
		text := f.Message
		if f.Remedy != "" {
			text += "; " + f.Remedy
		}
		fmt.Fprintf(t, "%s\t%s\t%s\n", f.Severity, f.Check, command.Printable(text))
	}
	return t.Flush()
}

// runDoctorChecks runs all checks of "sojourn doctor" concurrently and returns their findings in a
// fixed order.
func runDoctorChecks(ctx context.Context, env command.Env, flags *configFlags, member command.Member) ([]doctor.Finding, error) {
	loaded, err := flags.load(env)
	if _, invalid := errors.AsType[*config.InvalidError](err); err != nil && !invalid {
		return nil, err
	}
	if invalid, ok := errors.AsType[*config.InvalidError](loaded.Check(daemon.Check)); ok {
		var findings []doctor.Finding
		for _, f := range invalid.Problems {
			findings = append(findings, doctor.ConfigError(f))
		}
		return findings, nil // the remaining checks need a valid configuration
	}
	c := loaded.Config
	member.SecretFile, member.SecretShared = c.SecretFile, c.SecretShared
	member.SetConfig(c, cmp.Or(flags.file, env.Getenv(command.EnvConfig)))
	if c.HTTP.TLSCert == "" || loaded.Origin("ca") == "--ca" {
		member.CAFile = c.CA
	}
	if member.Server != "" && c.HTTP.PublicURL == "" {
		c = withStoredPublicURL(ctx, c, member)
	}
	checks := slices.Concat(buildLocalChecks(c, member.Server != ""), buildConnectivityChecks(c))
	if member.Server != "" {
		forJourneys, forSubjects, forEmails := member, member, member // each concurrent check needs a separate copy
		forBaselines := member
		checks = append(checks,
			func(ctx context.Context) []doctor.Finding { return checkCluster(ctx, &member) },
			func(ctx context.Context) []doctor.Finding { return checkBaselines(ctx, forBaselines) },
			func(ctx context.Context) []doctor.Finding { return checkBuiltInJourneys(ctx, forJourneys, c.RealmsDir) },
			func(ctx context.Context) []doctor.Finding { return checkExternalAuthentication(ctx, forJourneys) },
			func(ctx context.Context) []doctor.Finding { return checkDuplicateEmails(ctx, forEmails) },
			func(ctx context.Context) []doctor.Finding { return checkSubjects(ctx, forSubjects) })
	} else {
		fmt.Fprintln(env.Stderr, "skipped the checks of a running server: pass --server URL to include them")
	}
	findings := make([][]doctor.Finding, len(checks))
	var wg sync.WaitGroup
	for i, check := range checks {
		wg.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, doctorCheckTimeout)
			defer cancel()
			findings[i] = check(ctx)
		})
	}
	wg.Wait()
	return slices.Concat(findings...), nil
}

// withStoredPublicURL returns c with the public URL that the running server uses.
func withStoredPublicURL(ctx context.Context, c config.Config, member command.Member) config.Config {
	ctx, cancel := context.WithTimeout(ctx, doctorCheckTimeout)
	defer cancel()
	_ = member.WithClient(ctx, func(ctx context.Context, server *client.Client) error { // checkCluster reports a failure
		setup, err := server.Setup(ctx)
		c.HTTP.PublicURL = setup.PublicURL
		return err
	})
	c.Cookie.Secure = c.Cookie.Secure || c.HTTP.UsesHTTPS() && !c.Cookie.IsSecureOff()
	return c
}

// doctorCheck is one diagnostic check of "sojourn doctor".
type doctorCheck func(context.Context) []doctor.Finding

// singleFindingCheck adapts a function that returns one finding to a doctorCheck.
func singleFindingCheck(check func(ctx context.Context) doctor.Finding) doctorCheck {
	return func(ctx context.Context) []doctor.Finding { return []doctor.Finding{check(ctx)} }
}

// buildLocalChecks returns the doctor checks for this machine: configuration, cluster secret, disk,
// files, memory, ports and certificates. The port checks are skipped if serverRunning is true,
// because the server has already bound its ports.
func buildLocalChecks(c config.Config, serverRunning bool) []doctorCheck {
	checks := []doctorCheck{
		func(context.Context) []doctor.Finding { return findConfigWarnings(c) },
		singleFindingCheck(func(context.Context) doctor.Finding { return doctor.CheckPublicURL(c) }),
	}
	if c.RealmsDir != "" {
		checks = append(checks, singleFindingCheck(func(ctx context.Context) doctor.Finding {
			return doctor.CheckRealmFiles(c.RealmsDir, daemon.CheckRealms(ctx, c))
		}))
	}
	if c.SecretFile != "" {
		checks = append(checks, singleFindingCheck(func(context.Context) doctor.Finding {
			return doctor.CheckSecretFile(c.SecretFile, func() (bool, error) {
				s, err := command.ReadSecret(c.SecretFile, c.SecretShared)
				if err != nil || c.Data == "" {
					return false, err
				}
				return daemon.UsedDifferentSecret(c.Data, s)
			})
		}))
	}
	if c.Data != "" {
		checks = append(checks, func(context.Context) []doctor.Finding { return doctor.CheckDisk(c.Data, c.Limits.MinFreeDisk) })
	}
	for _, root := range []string{c.Data, c.Audit.Dir, c.Audit.File} {
		if root != "" {
			checks = append(checks, singleFindingCheck(func(context.Context) doctor.Finding { return doctor.CheckFilePermissions(root, doctor.ProbeWritable) }))
		}
	}
	checks = append(checks, singleFindingCheck(func(context.Context) doctor.Finding {
		return doctor.CheckMemoryLimit(debug.SetMemoryLimit(-1), memlimit.FromCgroup)
	}))
	if !serverRunning {
		checks = append(checks, singleFindingCheck(func(ctx context.Context) doctor.Finding {
			return doctor.CheckPort(ctx, "http.addr", c.HTTP.Addr, false)
		}))
		if c.Cluster.Addr != "" {
			checks = append(checks, singleFindingCheck(func(ctx context.Context) doctor.Finding {
				return doctor.CheckPort(ctx, "cluster.addr", c.Cluster.Addr, true)
			}))
		}
		if c.Metrics.Addr != "" {
			checks = append(checks, singleFindingCheck(func(ctx context.Context) doctor.Finding {
				return doctor.CheckPort(ctx, "metrics.addr", c.Metrics.Addr, false)
			}))
		}
	}
	if c.HTTP.TLSCert != "" {
		checks = append(checks, singleFindingCheck(func(context.Context) doctor.Finding {
			return checkCertificate("http.tlsCert", c.HTTP.TLSCert, c.HTTP.PublicHost(), textfile.LoadTrustedCAs, c.CA)
		}))
	}
	if c.Cluster.TLSCert != "" {
		checks = append(checks, singleFindingCheck(func(context.Context) doctor.Finding {
			return checkCertificate("cluster.tlsCert", c.Cluster.TLSCert, "", textfile.ReadCAFile, c.Cluster.TLSCA)
		}))
	}
	return checks
}

// checkCertificate verifies the certificate in certFile for host, against the CA certificates that
// loadRoots reads from caFile. configKey names the certificate's setting in the finding.
func checkCertificate(configKey, certFile, host string, loadRoots func(path string) (*x509.CertPool, error), caFile string) doctor.Finding {
	certPEM, err := textfile.ReadArmoredFile(certFile)
	if err != nil {
		return doctor.ConfigError(config.Problem{Key: configKey, Message: err.Error()})
	}
	roots, err := loadRoots(caFile)
	if err != nil {
		return doctor.ConfigError(config.Problem{Key: configKey, Message: err.Error()})
	}
	return doctor.CheckCertificate(time.Now(), configKey, certPEM, host, roots)
}

// buildConnectivityChecks returns the doctor checks that connect to the other cluster members, the
// SMTP server and the LDAP servers.
func buildConnectivityChecks(c config.Config) []doctorCheck {
	dial := (&net.Dialer{}).DialContext
	var checks []doctorCheck
	if c.Cluster.Addr != "" {
		_, port, _ := net.SplitHostPort(c.Cluster.Addr)
		for _, address := range c.Cluster.Join {
			if address != c.Cluster.Addr && address != c.Cluster.AdvertisedAddr(port) {
				checks = append(checks, singleFindingCheck(func(ctx context.Context) doctor.Finding { return doctor.CheckPeer(ctx, dial, address) }))
			}
		}
	}
	if c.Mail.Host != "" {
		checks = append(checks, singleFindingCheck(func(ctx context.Context) doctor.Finding {
			return doctor.CheckSMTP(ctx, c.Mail, func(ctx context.Context) error { return daemon.CheckSMTP(ctx, c) })
		}))
	}
	for _, directory := range c.LDAP {
		for _, server := range directory.Servers {
			checks = append(checks, func(ctx context.Context) []doctor.Finding {
				return daemon.NewLDAPCheck(directory, c.CA).CheckServer(ctx, server)
			})
		}
	}
	return checks
}

// checkCluster fetches the member list from a running server, and checks the members' health, clock
// skew and releases.
func checkCluster(ctx context.Context, member *command.Member) []doctor.Finding {
	var members []wire.ClusterMember
	var source wire.ConfigSource
	var setup wire.Setup
	err := member.WithClient(ctx, func(ctx context.Context, c *client.Client) (err error) {
		if members, err = c.Members(ctx); err == nil {
			source, _ = c.ConfigSource(ctx, "/") // without it, there is nothing to report
			setup, _ = c.Setup(ctx)              // likewise
		}
		return err
	})
	findings := []doctor.Finding{doctor.CheckSecretMatches(member.URL(), err)}
	if setup.Certificate != nil {
		findings = append(findings, doctor.CheckACME(time.Now(), *setup.Certificate))
	}
	if source.Errors > 0 {
		findings = append(findings, doctor.CheckRealmFiles("the server's realmsDir", fmt.Errorf("its log lists %d errors", source.Errors)))
	}
	if err != nil {
		return findings
	}
	findings = append(findings, doctor.CheckMembers(members)...)
	findings = append(findings, doctor.CheckTolerance(members)...)
	tlsConfig, err := member.TLS()
	if err != nil {
		return findings // member.With has already loaded the same TLS settings without error
	}
	transport := &http.Transport{TLSClientConfig: tlsConfig, DisableKeepAlives: true}
	healthURLs := map[string]string{}
	for _, m := range members {
		other := member
		if !m.Self {
			address := reachableHTTPAddr(m)
			if address == "" {
				continue
			}
			other = member.WithAddress(address)
		}
		healthURLs[m.Name] = other.URL() + "/json/health/live"
	}
	findings = append(findings, doctor.CheckClockSkew(ctx, time.Now, transport.RoundTrip, healthURLs), doctor.CheckVersions(members))
	return append(findings, doctor.CheckFeatureLevel(members)...)
}

// checkSubjects warns about each realm whose OpenID provider uses usernames as the "sub" claim,
// because a username can be reused. It reports nothing if the realms cannot be listed, because
// checkCluster reports connection errors.
func checkSubjects(ctx context.Context, member command.Member) (findings []doctor.Finding) {
	var realms []string
	err := member.WithClient(ctx, func(ctx context.Context, c *client.Client) (err error) {
		if realms, err = c.Realms(ctx); err != nil {
			return err
		}
		for _, realmPath := range realms {
			provider, err := c.Settings(ctx, realmPath, realm.DocumentProvider)
			switch {
			case err == nil:
				findings = append(findings, doctor.CheckSubjectClaim(realmPath, provider))
			case !client.IsStatus(err, http.StatusNotFound):
				return err
			}
		}
		return nil
	})
	if err != nil && len(realms) > 0 {
		findings = append(findings, doctor.SubjectCheckFailed(err))
	}
	return findings
}

// reachableHTTPAddr returns the HOST:PORT at which other machines can reach the HTTP listener of
// member m. It returns "" if m is not alive, or if m is remote and listens only on loopback, as it
// would behind a local proxy.
func reachableHTTPAddr(m wire.ClusterMember) string {
	host, port, err := net.SplitHostPort(m.HTTP)
	if err != nil || m.State != wire.MemberAlive {
		return ""
	}
	clusterHost, _, _ := net.SplitHostPort(m.Address)
	ip, clusterIP := net.ParseIP(host), net.ParseIP(clusterHost)
	if ip.IsUnspecified() {
		host = clusterHost
	} else if ip.IsLoopback() && !clusterIP.IsLoopback() {
		return ""
	}
	return net.JoinHostPort(host, port)
}
