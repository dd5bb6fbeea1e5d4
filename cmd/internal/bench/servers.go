package bench

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/chaos/fleet"
	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/users/identity"
)

// benchServers holds all servers of a benchmark run.
type benchServers struct {
	standalone   *benchTarget
	cluster      *benchTarget // nil without --members
	manySessions *benchTarget // a member filled with sessions; nil without --sessions
	echo         []Member     // baseline echo servers, one per cluster member
	closers      []func() error
}

func (s *benchServers) close() error {
	errs := make([]error, len(s.closers))
	for i, closeServer := range s.closers {
		errs[i] = closeServer()
	}
	return errors.Join(errs...)
}

// benchTarget is a single member or a cluster under load, with its test users.
type benchTarget struct {
	server          Server
	user            User // user whose password has the default hash (argon2)
	bcryptUser      User // user with a bcrypt hash of cost 4; this and the fields below are unused with --server
	trivialHashUser User // user with a one-round PBKDF2 hash
	dir             string
	binary          string // path of the executable that the members run
	close           func() error

	defaults defaultsRealm
}

// startServers starts the echo servers and the members that the flags require. The echo servers
// always run binary; the members run --binary instead if that flag is set.
func (f *benchFlags) startServers(ctx context.Context, env command.Env, binary string, progress command.Progress) (_ *benchServers, err error) {
	s := &benchServers{}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.close())
		}
	}()
	for range f.members {
		echo, err := fleet.Spawn(ctx, env.Stderr, binary, "bench", "echo-server")
		if err != nil {
			return nil, err
		}
		s.closers = append(s.closers, echo.Close)
		s.echo = append(s.echo, memberOf(echo))
	}
	binary = cmp.Or(f.binary, binary) // only members use --binary, so that all releases share one baseline
	if s.standalone, err = f.standaloneTarget(ctx, binary); err != nil {
		return nil, err
	}
	s.closers = append(s.closers, s.standalone.close)
	if f.members > 1 {
		if s.cluster, err = startMembers(ctx, binary, f.members, f.comparesStores()); err != nil {
			return nil, err
		}
		s.closers = append(s.closers, s.cluster.close)
	}
	if f.sessions > 0 {
		if s.manySessions, err = startMemberWithSessions(ctx, binary, f.sessions, progress); err != nil {
			return nil, err
		}
		s.closers = append(s.closers, s.manySessions.close)
	}
	return s, nil
}

// standaloneTarget returns the single member to measure: the running member that --server names, or
// else a newly started member.
func (f *benchFlags) standaloneTarget(ctx context.Context, binary string) (*benchTarget, error) {
	if f.server == "" {
		return startMembers(ctx, binary, 1, f.comparesStores())
	}
	u, err := url.Parse(f.server)
	if err != nil || u.Scheme != "http" {
		return nil, command.UsageErrorf("--server: %q must be a URL such as http://127.0.0.1:8080/am", f.server)
	}
	if err := CheckLoopback(u.Host); err != nil {
		return nil, command.UsageErrorf("--server: %w", err)
	}
	password, err := command.ReadFile(f.passwordFile, identity.MaxPasswordBytes)
	if err != nil {
		return nil, err
	}
	return &benchTarget{
		server: Server{Members: []Member{{Addr: u.Host, PID: f.pid}}, Path: strings.TrimRight(u.Path, "/"), Journey: f.journey},
		user:   User{Name: f.user, Password: identity.Secret(strings.TrimRight(string(password), "\r\n"))},
		close:  func() error { return nil },
	}, nil
}

// startupTimeout limits how long new members may take to become ready, and then to become raft
// voters.
const startupTimeout = time.Minute

// startMembers starts a single member or bootstraps a cluster, in a temporary directory and with a
// new cluster secret. It returns once all members are ready and the test data exists. If
// withStoreRealms is true, it also creates the realms in which --stores compares the ways of
// storing logins and sessions.
func startMembers(ctx context.Context, binary string, count int, withStoreRealms bool) (_ *benchTarget, err error) {
	dir, err := os.MkdirTemp("", "sojourn-bench-")
	if err != nil {
		return nil, fmt.Errorf("create temporary directory: %w", err)
	}
	t := &benchTarget{dir: dir, binary: binary, close: func() error { return os.RemoveAll(dir) }}
	defer func() {
		if err != nil {
			err = errors.Join(err, t.close())
		}
	}()
	secretFile := t.secretFile()
	if err := command.CreateSecretFile(secretFile); err != nil {
		return nil, err
	}
	members, err := fleet.Start(ctx, fleet.Config{
		Binary: binary, Dir: dir, SecretFile: secretFile, Members: count, Standalone: count == 1, Timeout: startupTimeout,
		FirstMemberArgs: []string{"--dev"}, Args: []string{
			"--set", "log.level=warn", "--set", "limits.minFreeDisk=64MiB",
			"--set", "http.publicURL=http://127.0.0.1", // gives all members the same OpenID Connect issuer
			"--set", "argon2.keepImported=true", // otherwise the first login would upgrade cheap hashes to argon2
		},
	})
	if err != nil {
		return nil, err
	}
	t.close = func() error { return errors.Join(members.Close(), os.RemoveAll(dir)) }
	readyEvent := members.Process(0).ReadyEvent()
	t.server = Server{Path: "/am", Journey: readyEvent.Journey, LoopJourney: loopJourneyName}
	t.user = User{Name: readyEvent.User, Password: identity.Secret(readyEvent.Password)}
	for i := range count {
		t.server.Members = append(t.server.Members, memberOf(members.Process(i)))
	}
	setupCtx, cancel := context.WithTimeout(ctx, startupTimeout)
	defer cancel()
	return t, t.operator().WithClient(setupCtx, func(ctx context.Context, c *client.Client) error { return t.prepare(ctx, c, withStoreRealms) })
}

func (t *benchTarget) secretFile() string { return filepath.Join(t.dir, "secret") }

func (t *benchTarget) operator() *command.Member {
	return &command.Member{Server: "http://" + t.server.Members[0].Addr + t.server.Path, SecretFile: t.secretFile()}
}

func memberOf(p *fleet.Process) Member { return Member{Addr: p.ReadyEvent().HTTP, PID: p.PID()} }

// prepare waits until all members are voters, disables account lockout, and creates the test users
// and journeys.
func (t *benchTarget) prepare(ctx context.Context, c *client.Client, withStoreRealms bool) (err error) {
	if err := waitForVoters(ctx, c, len(t.server.Members)); err != nil {
		return err
	}
	// Disable account lockout, because the measured logins are compared with a baseline that does
	// only the minimum work: verifying a password and storing a session. A lockout would add the
	// work of counting attempts, and would serialize the attempts of each user.
	if err = c.ChangeSettings(ctx, "/", "authentication", []byte(`{"accountlockout":{"loginFailureLockoutMode":false}}`)); err != nil {
		return fmt.Errorf("disable account lockout: %w", err)
	}
	if t.bcryptUser, err = importUser(ctx, c, "/", "bench", BcryptHash); err != nil {
		return err
	}
	if t.trivialHashUser, err = importUser(ctx, c, "/", "bench-write", TrivialHash); err != nil {
		return err
	}
	if withStoreRealms {
		if err := createStoreRealms(ctx, c); err != nil {
			return err
		}
	}
	return importJourneys(ctx, c, "/", loopExport)
}

// waitForVoters waits until count members are raft voters. Non-voters do less work, so measuring
// earlier would understate the cluster's CPU time.
func waitForVoters(ctx context.Context, c *client.Client, count int) error {
	const pollInterval = 50 * time.Millisecond
	for {
		members, err := c.Members(ctx)
		voters := 0
		for _, m := range members {
			if m.Voter {
				voters++
			}
		}
		if err == nil && voters == count {
			return nil
		}
		select {
		case <-time.After(pollInterval):
		case <-ctx.Done():
			return fmt.Errorf("only %d of %d members are voters: %w", voters, count, errors.Join(ctx.Err(), err))
		}
	}
}

// importUser creates an active user in realm with the password hash that newHash returns.
func importUser(ctx context.Context, c *client.Client, realm, name string, newHash func() (identity.Hash, identity.Secret, error)) (User, error) {
	hash, password, err := newHash()
	if err != nil {
		return User{}, err
	}
	if err := c.CreateUser(ctx, realm, wire.User{Name: name, Hash: wire.Password(hash), Status: "Active"}); err != nil {
		return User{}, fmt.Errorf("import benchmark user %s: %w", name, err)
	}
	return User{Name: name, Password: password}, nil
}

// loopJourneyName names the endless journey that StepSubject uses. loopExport holds its definition.
const loopJourneyName = "BenchLoop"

//go:embed loop.json
var loopExport []byte

// importJourneys stores every journey of a journey export in realm.
func importJourneys(ctx context.Context, c *client.Client, realm string, exportJSON []byte) error {
	export, err := tree.DecodeExport(exportJSON)
	if err != nil {
		return fmt.Errorf("build benchmark journey: %w", err)
	}
	for _, j := range export.Journeys {
		data, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, nodes.Builtin())
		if err == nil {
			_, err = c.PutJourney(ctx, realm, j.Tree.Name, data, false)
		}
		if err != nil {
			return fmt.Errorf("store benchmark journey: %w", err)
		}
	}
	return nil
}
