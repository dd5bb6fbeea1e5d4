package cli

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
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
	"sojourn/cmd/internal/textfile"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// doctorPatience bounds one check: what does not answer in that time is as good as not there.
const doctorPatience = 5 * time.Second

// doctorCommand is the command "doctor".
func doctorCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "doctor", Short: "Diagnose problems with a server's setup",
		Long: `Diagnose current and upcoming problems with a server's setup. The doctor command reads the
same flags, environment variables and configuration file as "sojourn serve". The command
checks the cluster secret, disk, memory, ports and certificates. The command also tests the
connections to the other members, the SMTP server and the LDAP servers.

If the server is running, pass its URL with --server. With --server, the doctor command also
compares the clocks and releases of all members, and reports outdated built-in journeys.

The command changes nothing, sends no email and logs no user in. Each line of the report
starts with "ok", "warning" or "fault", and each problem comes with a suggested fix. The
exit code is 1 if any check reports "fault".`,
		Args: command.Wants(),
	}
	flags := addConfigFlags(cmd)
	member := command.Member{Env: env}
	cmd.Flags().StringVar(&member.Server, "server", "", "`URL` of the server, if it is running")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		found, err := examine(cmd.Context(), env, flags, member)
		if err != nil {
			return err
		}
		if *asJSON {
			err = command.WriteJSON(env.Stdout, found)
		} else {
			err = writeFindings(env, found)
		}
		faults := 0
		for _, f := range found {
			if f.Verdict == doctor.Fault {
				faults++
			}
		}
		if err == nil && faults > 0 {
			err = fmt.Errorf("faults: %d; see the lines marked \"fault\" for what to do", faults)
		}
		return err
	}
	return cmd
}

func writeFindings(env command.Env, found []doctor.Finding) error {
	t := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
	for _, f := range found {
		text := f.Text
		if f.Remedy != "" {
			text += "; " + f.Remedy
		}
		fmt.Fprintf(t, "%s\t%s\t%s\n", f.Verdict, f.Check, command.Printable(text))
	}
	return t.Flush()
}

// examine makes all checks at once, and returns what they found in a fixed order.
func examine(ctx context.Context, env command.Env, flags *configFlags, member command.Member) ([]doctor.Finding, error) {
	loaded, err := flags.load(env)
	if _, invalid := errors.AsType[*config.InvalidError](err); err != nil && !invalid {
		return nil, err
	}
	if invalid, ok := errors.AsType[*config.InvalidError](loaded.Check(daemon.Check)); ok {
		var found []doctor.Finding
		for _, f := range invalid.Faults {
			found = append(found, doctor.Configuration(f))
		}
		return found, nil // what else there is depends on the configuration
	}
	c := loaded.Config
	member.SecretFile, member.SecretShared = c.SecretFile, c.SecretShared
	member.SetConfig(c, cmp.Or(flags.file, env.Getenv(command.EnvConfig)))
	if c.HTTP.TLSCert == "" || loaded.Origin("ca") == "--ca" {
		member.CAFile = c.CA
	}
	checks := slices.Concat(ofMachine(c, member.Server != ""), ofNeighbours(c))
	if member.Server != "" {
		forJourneys, forSubjects := member, member // the checks run concurrently
		checks = append(checks,
			func(ctx context.Context) []doctor.Finding { return ofCluster(ctx, &member) },
			func(ctx context.Context) []doctor.Finding { return checkBuiltInJourneys(ctx, forJourneys, c.RealmsDir) },
			func(ctx context.Context) []doctor.Finding { return checkSubjects(ctx, forSubjects) })
	} else {
		fmt.Fprintln(env.Stderr, "skipped the checks of a running server: pass --server URL to include them")
	}
	found := make([][]doctor.Finding, len(checks))
	var all sync.WaitGroup
	for i, check := range checks {
		all.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, doctorPatience)
			defer cancel()
			found[i] = check(ctx)
		})
	}
	all.Wait()
	return slices.Concat(found...), nil
}

type doctorCheck func(context.Context) []doctor.Finding

func one(do func(ctx context.Context) doctor.Finding) doctorCheck {
	return func(ctx context.Context) []doctor.Finding { return []doctor.Finding{do(ctx)} }
}

// ofMachine are the checks of what the member has on this machine. One that runs has its
// ports already.
func ofMachine(c config.Config, runs bool) []doctorCheck {
	all := []doctorCheck{
		func(context.Context) []doctor.Finding { return doubts(c) },
		one(func(context.Context) doctor.Finding { return doctor.Applications(c) }),
	}
	if c.SecretFile != "" {
		all = append(all, one(func(context.Context) doctor.Finding {
			return doctor.Secret(c.SecretFile, func() (bool, error) {
				s, err := command.ReadSecret(c.SecretFile, c.SecretShared)
				if err != nil || c.Data == "" {
					return false, err
				}
				return daemon.OtherSecret(c.Data, s)
			})
		}))
	}
	if c.Data != "" {
		all = append(all, func(context.Context) []doctor.Finding { return doctor.Disk(c.Data, c.Limits.MinFreeDisk) })
	}
	for _, root := range []string{c.Data, c.Audit.Folder, c.Audit.File} {
		if root != "" {
			all = append(all, one(func(context.Context) doctor.Finding { return doctor.Files(root, doctor.Writable) }))
		}
	}
	all = append(all, one(func(context.Context) doctor.Finding {
		return doctor.Memory(debug.SetMemoryLimit(-1), memlimit.FromCgroup)
	}))
	if !runs {
		all = append(all, one(func(ctx context.Context) doctor.Finding { return doctor.Port(ctx, "http.addr", c.HTTP.Addr, false) }))
		if c.Cluster.Addr != "" {
			all = append(all, one(func(ctx context.Context) doctor.Finding {
				return doctor.Port(ctx, "cluster.addr", c.Cluster.Addr, true)
			}))
		}
		if c.Metrics.Addr != "" {
			all = append(all, one(func(ctx context.Context) doctor.Finding {
				return doctor.Port(ctx, "metrics.addr", c.Metrics.Addr, false)
			}))
		}
	}
	if c.HTTP.TLSCert != "" {
		host := ""
		if u, err := url.Parse(c.HTTP.PublicURL); err == nil {
			host = u.Hostname()
		}
		all = append(all, one(func(context.Context) doctor.Finding {
			return doctorCertificate("http.tlsCert", c.HTTP.TLSCert, host, textfile.KnownAuthorities, c.CA)
		}))
	}
	if c.Cluster.TLSCert != "" {
		all = append(all, one(func(context.Context) doctor.Finding {
			return doctorCertificate("cluster.tlsCert", c.Cluster.TLSCert, "", textfile.ReadAuthorities, c.Cluster.TLSCA)
		}))
	}
	return all
}

// doctorCertificate judges one that the configuration could be loaded with, by the authorities
// that know reads.
func doctorCertificate(key, file, host string, know func(path string) (*x509.CertPool, error), authorities string) doctor.Finding {
	text, err := textfile.ReadArmour(file)
	if err != nil {
		return doctor.Configuration(config.Fault{Key: key, Message: err.Error()})
	}
	roots, err := know(authorities)
	if err != nil {
		return doctor.Configuration(config.Fault{Key: key, Message: err.Error()})
	}
	return doctor.Certificate(time.Now(), key, text, host, roots)
}

// ofNeighbours are the checks of the servers that the member needs.
func ofNeighbours(c config.Config) []doctorCheck {
	dial := (&net.Dialer{}).DialContext
	var all []doctorCheck
	if c.Cluster.Addr != "" {
		_, port, _ := net.SplitHostPort(c.Cluster.Addr)
		for _, address := range c.Cluster.Join {
			if address != c.Cluster.Addr && address != c.Cluster.Advertised(port) {
				all = append(all, one(func(ctx context.Context) doctor.Finding { return doctor.Neighbour(ctx, dial, address) }))
			}
		}
	}
	if c.Mail.Host != "" {
		all = append(all, one(func(ctx context.Context) doctor.Finding {
			return doctor.Mail(ctx, c.Mail, func(ctx context.Context) error { return daemon.TryMail(ctx, c) })
		}))
	}
	for _, directory := range c.LDAP {
		for _, server := range directory.Servers {
			all = append(all, func(ctx context.Context) []doctor.Finding { return checkDirectory(ctx, directory, server, c.CA) })
		}
	}
	return all
}

// checkDirectory checks one server of an LDAP directory, without failover to the others.
func checkDirectory(ctx context.Context, directory config.LDAP, server, ca string) []doctor.Finding {
	directory.Servers = []string{server}
	access, err := daemon.TryDirectory(ctx, directory, ca)
	found := []doctor.Finding{doctor.Directory(directory.Realm, server, err)}
	if err != nil {
		return found
	}
	return append(found, doctor.CheckDirectoryAccess(directory.Realm, server, access)...)
}

// ofCluster asks a running member for the others, and them for their clocks.
func ofCluster(ctx context.Context, member *command.Member) []doctor.Finding {
	var all []wire.ClusterMember
	err := member.With(ctx, func(ctx context.Context, c *client.Client) (err error) {
		all, err = c.Members(ctx)
		return err
	})
	found := []doctor.Finding{doctor.SameSecret(member.URL(), err)}
	if err != nil {
		return found
	}
	found = append(found, doctor.Members(all)...)
	encrypted, err := member.TLS()
	if err != nil {
		return found // which With would have said
	}
	transport := &http.Transport{TLSClientConfig: encrypted, DisableKeepAlives: true}
	clocks := map[string]string{}
	for _, m := range all {
		other := member
		if !m.Self {
			address := clientsSide(m)
			if address == "" {
				continue
			}
			other = member.Beside(address)
		}
		clocks[m.Name] = other.URL() + "/json/health/live"
	}
	return append(found, doctor.Clocks(ctx, time.Now, transport.RoundTrip, clocks), doctor.Versions(all), doctor.AccountSecurity(all))
}

// checkSubjects checks the subject of each realm's OpenID provider. If it cannot list the realms, it
// reports nothing: ofCluster explains why.
func checkSubjects(ctx context.Context, member command.Member) (found []doctor.Finding) {
	var realms []string
	err := member.With(ctx, func(ctx context.Context, c *client.Client) (err error) {
		if realms, err = c.Realms(ctx); err != nil {
			return err
		}
		for _, in := range realms {
			provider, err := c.Settings(ctx, in, realm.DocumentProvider)
			switch {
			case err == nil:
				found = append(found, doctor.Subject(in, provider))
			case !client.IsStatus(err, http.StatusNotFound):
				return err
			}
		}
		return nil
	})
	if err != nil && len(realms) > 0 {
		found = append(found, doctor.SubjectsUnknown(err))
	}
	return found
}

// clientsSide is where others reach the clients' side of another member, if it is alive;
// empty when none does, for it answers a proxy beside it alone.
func clientsSide(m wire.ClusterMember) string {
	host, port, err := net.SplitHostPort(m.HTTP)
	if err != nil || m.State != wire.MemberAlive {
		return ""
	}
	near, _, _ := net.SplitHostPort(m.Address)
	ip, nearIP := net.ParseIP(host), net.ParseIP(near)
	if ip.IsUnspecified() {
		host = near
	} else if ip.IsLoopback() && !nearIP.IsLoopback() {
		return ""
	}
	return net.JoinHostPort(host, port)
}
