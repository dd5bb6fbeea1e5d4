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

type benchServers struct {
	alone   *benchTarget
	cluster *benchTarget // nil: none is asked for
	held    *benchTarget // a member with many sessions; nil: none is asked for
	echo    []Member     // as many as there are members
	closers []func() error
}

func (s *benchServers) close() error {
	failed := make([]error, len(s.closers))
	for i, end := range s.closers {
		failed[i] = end()
	}
	return errors.Join(failed...)
}

// benchTarget is a member or a cluster under load, and who can log in there.
type benchTarget struct {
	server Server
	user   User // with the default hash
	cheap  User // with a bcrypt hash of cost 4; only where bench started it, as what follows
	least  User // with a hash that costs nothing
	folder string
	binary string // that the members run
	close  func() error

	defaults defaultsRealm
}

func (f *benchFlags) servers(ctx context.Context, env command.Env, program string, line command.Progress) (_ *benchServers, err error) {
	s := &benchServers{}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.close())
		}
	}()
	for range f.members {
		echo, err := fleet.Spawn(ctx, env.Stderr, program, "bench", "echo-server")
		if err != nil {
			return nil, err
		}
		s.closers = append(s.closers, echo.Close)
		s.echo = append(s.echo, memberOf(echo))
	}
	program = cmp.Or(f.binary, program) // the echo servers stay ours, as a common yardstick
	if s.alone, err = f.alone(ctx, program); err != nil {
		return nil, err
	}
	s.closers = append(s.closers, s.alone.close)
	if f.members > 1 {
		if s.cluster, err = startMembers(ctx, program, f.members, f.comparesStores()); err != nil {
			return nil, err
		}
		s.closers = append(s.closers, s.cluster.close)
	}
	if f.sessions > 0 {
		if s.held, err = startHeld(ctx, program, f.sessions, line); err != nil {
			return nil, err
		}
		s.closers = append(s.closers, s.held.close)
	}
	return s, nil
}

func (f *benchFlags) alone(ctx context.Context, program string) (*benchTarget, error) {
	if f.server == "" {
		return startMembers(ctx, program, 1, f.comparesStores())
	}
	u, err := url.Parse(f.server)
	if err != nil || u.Scheme != "http" {
		return nil, command.Misuse("--server: %q must be a URL such as http://127.0.0.1:8080/am", f.server)
	}
	if err := Loopback(u.Host); err != nil {
		return nil, command.Misuse("--server: %w", err)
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

// startTime is how long members may take until they answer and all vote.
const startTime = time.Minute

// startMembers starts a member, or members that found a cluster, in a temporary
// folder with a secret of their own, and returns when all of them serve. With
// stores they have the realms that keep journeys and sessions in different places.
func startMembers(ctx context.Context, program string, count int, stores bool) (_ *benchTarget, err error) {
	folder, err := os.MkdirTemp("", "sojourn-bench-")
	if err != nil {
		return nil, fmt.Errorf("create temporary directory: %w", err)
	}
	t := &benchTarget{folder: folder, binary: program, close: func() error { return os.RemoveAll(folder) }}
	defer func() {
		if err != nil {
			err = errors.Join(err, t.close())
		}
	}()
	secretFile := t.secretFile()
	if err := command.WriteSecret(secretFile); err != nil {
		return nil, err
	}
	members, err := fleet.Start(ctx, fleet.Config{
		Binary: program, Dir: folder, SecretFile: secretFile, Members: count, Alone: count == 1, Patience: startTime,
		First: []string{"--dev"}, Args: []string{
			"--set", "log.level=warn", "--set", "limits.minFreeDisk=64MiB",
			"--set", "http.publicURL=http://127.0.0.1", // by which applications know all members
			"--set", "argon2.keepImported=true", // or logins with cheap hashes would cost the default one
		},
	})
	if err != nil {
		return nil, err
	}
	t.close = func() error { return errors.Join(members.Close(), os.RemoveAll(folder)) }
	first := members.Process(0).Said()
	t.server = Server{Path: "/am", Journey: first.Journey, Loop: loopName}
	t.user = User{Name: first.User, Password: identity.Secret(first.Password)}
	for i := range count {
		t.server.Members = append(t.server.Members, memberOf(members.Process(i)))
	}
	until, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()
	return t, t.operator().With(until, func(ctx context.Context, c *client.Client) error { return t.prepare(ctx, c, stores) })
}

func (t *benchTarget) secretFile() string { return filepath.Join(t.folder, "secret") }

func (t *benchTarget) operator() *command.Member {
	return &command.Member{Server: "http://" + t.server.Members[0].Addr + t.server.Path, SecretFile: t.secretFile()}
}

func memberOf(p *fleet.Process) Member { return Member{Addr: p.Said().HTTP, PID: p.PID()} }

func (t *benchTarget) prepare(ctx context.Context, c *client.Client, stores bool) (err error) {
	if err := awaitVotes(ctx, c, len(t.server.Members)); err != nil {
		return err
	}
	// A login is compared with what no server can do without: a hash and a session. Under a lockout
	// it counts its tries as well, one after the other for one user.
	if err = c.ChangeSettings(ctx, "/", "authentication", []byte(`{"accountlockout":{"loginFailureLockoutMode":false}}`)); err != nil {
		return fmt.Errorf("disable account lockout: %w", err)
	}
	if t.cheap, err = importUser(ctx, c, "/", "bench", CheapHash); err != nil {
		return err
	}
	if t.least, err = importUser(ctx, c, "/", "bench-write", LeastHash); err != nil {
		return err
	}
	if stores {
		if err := makeStores(ctx, c); err != nil {
			return err
		}
	}
	return storeJourneys(ctx, c, "/", loopExport)
}

// awaitVotes returns when all members have a vote: until then one or two carry
// the cluster, and the others cost less than they will.
func awaitVotes(ctx context.Context, c *client.Client, count int) error {
	const pause = 50 * time.Millisecond
	for {
		all, err := c.Members(ctx)
		voters := 0
		for _, m := range all {
			if m.Voter {
				voters++
			}
		}
		if err == nil && voters == count {
			return nil
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return fmt.Errorf("only %d of %d members are voters: %w", voters, count, errors.Join(ctx.Err(), err))
		}
	}
}

func importUser(ctx context.Context, c *client.Client, realm, name string, made func() (identity.Hash, identity.Secret, error)) (User, error) {
	hash, password, err := made()
	if err != nil {
		return User{}, err
	}
	if err := c.CreateUser(ctx, realm, wire.User{Name: name, Hash: wire.Password(hash), Status: "Active"}); err != nil {
		return User{}, fmt.Errorf("import benchmark user %s: %w", name, err)
	}
	return User{Name: name, Password: password}, nil
}

// loopName is the journey of the subject step, loopExport that journey.
const loopName = "BenchLoop"

//go:embed loop.json
var loopExport []byte

func storeJourneys(ctx context.Context, c *client.Client, realm string, from []byte) error {
	export, err := tree.DecodeExport(from)
	if err != nil {
		return fmt.Errorf("build benchmark journey: %w", err)
	}
	for _, j := range export.Journeys {
		text, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, nodes.Builtin())
		if err == nil {
			_, err = c.PutJourney(ctx, realm, j.Tree.Name, text, false)
		}
		if err != nil {
			return fmt.Errorf("store benchmark journey: %w", err)
		}
	}
	return nil
}
