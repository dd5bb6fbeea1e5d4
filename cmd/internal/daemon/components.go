package daemon

import (
	"context"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/google/uuid"

	"sojourn/actors"
	"sojourn/actors/catalog"
	"sojourn/actors/effect"
	"sojourn/actors/journey"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/cmd/internal/daemon/logins"
	"sojourn/cmd/internal/daemon/traces"
	"sojourn/cmd/internal/secret"
	"sojourn/cts"
	"sojourn/cts/sessions"
	"sojourn/http/api"
	"sojourn/http/outbound"
	"sojourn/internal/users/userstore"
)

// What the parts of a member are made of: New says in which order.

func (d *Daemon) storeConfig(atRest []byte, events *dispatcher) cts.Config {
	c := d.config
	backups := backupKeys(c.Secret)
	return cts.Config{
		Dir:           filepath.Join(c.Data, storeFolder),
		Key:           atRest,
		BackupKey:     backups[0],
		OldBackupKeys: backups[1:],
		Release:       c.Build.Version,
		HotSessions:   c.Limits.Sessions,
		DiskMin:       uint64(c.Limits.MinFreeDisk), //nolint:gosec // validated to be positive
		Log:           c.part("cts"),
		Network:       d.links.Store(),
		Address:       d.links.Address(),
		Name:          c.Name,
		Join:          len(c.Cluster.Join) > 0,
		Expect:        c.Cluster.Expect,
		Slow:          c.Cluster.Slow,
		Boottime:      c.Boottime,
		OnDocument:    events.changed,
		OnSession:     events.happened,
	}
}

func (d *Daemon) sessionsConfig(catalog *catalog.Catalog, foreign sessions.ForeignTokenReader, audit *slog.Logger) sessions.Config {
	c := d.config
	return sessions.Config{
		Store:             tokens{d.store},
		Realms:            lasting{catalog},
		Grants:            d.grants,
		Keys:              d.keys.Marks,
		ClientSideKeys:    d.keys.Tokens,
		CheckKeysCurrent:  d.keys.Current,
		Foreign:           foreign,
		OnClientSideEnded: d.webhooks.Ended,
		ServerID:          c.Cookie.LBValue,
		Audit:             audit,
		Now:               time.Now,
		Rand:              rand.Reader,
	}
}

func (d *Daemon) hashingConfig() userstore.HashPoolConfig {
	c := d.config
	return userstore.HashPoolConfig{
		Workers: c.Limits.HashWorkers, Queue: c.Limits.HashQueue, Argon2: d.argon2, Params: c.Hashing, Rand: rand.Reader,
	}
}

func (d *Daemon) journeysConfig(
	catalog *catalog.Catalog, users userstore.ByRealm, transactions *effect.Transactions, mailer effect.Mailer, scripts *effect.Scripts, providers effect.IdentityProviderClient, port net.Addr,
) actors.Config {
	c := d.config
	site := ownSite(c.HTTP, port, hostname())
	return actors.Config{
		Self:            d.links.ID(),
		View:            d.links.View,
		Transport:       d.links.Journeys(),
		CheckQuorum:     d.store.AwaitReadLease,
		InMinority:      d.cutOff,
		IsMixedCluster:  d.mixedCluster,
		CanServeReads:   d.store.CanServeReads,
		IsLeaseOverdue:  d.store.IsLeaseOverdue,
		DefaultReplicas: c.Journeys.Replicas,
		OnStart:         d.begun(),
		OnStep:          d.moved,
		Registry:        d.registry,
		ReplicaChoices:  d.registry,
		Catalog:         catalog,
		Effects: effect.Config{
			Users: users, Sessions: d.sessions, Suffix: c.UserSuffix, Meter: &d.measured.meters, Cookies: d.keys.Codec(),
			Host: site[strings.Index(site, "://")+3:],
			Mail: mailer, Documents: d.store.Configuration, LookupPlaceholder: catalog.LookupPlaceholder, Transactions: transactions, Scripts: scripts, AnswerHasher: d.hashing,
			Editor: *d.newEditor(users), Directories: d.others, Providers: providers, Pushes: d.pushes, LoadScript: catalog.LoadScript,
			Logger: c.part("journeys"),
		},
		Sessions:   d.sessions,
		Tokens:     d.store.Tokens,
		Keys:       d.keys.First(),
		DigestKey:  c.Secret.First().Derive(secret.AnswerDigest),
		Logger:     c.part("journeys"),
		Now:        time.Now,
		Rand:       rand.Reader,
		MaxWaiting: int64(c.Limits.Journeys),
		MaxStored:  4 * int64(c.Limits.Journeys), // on disk
		LoginPage:  site + c.HTTP.Path + "/XUI/",
	}
}

// openAudit returns what takes the lines about sessions.
func (d *Daemon) openAudit() (*slog.Logger, error) {
	c := d.config.Audit
	where := audit.Where{Folder: c.Folder, Size: c.Size, Keep: c.Keep, Syslog: c.Syslog}
	if c.Output {
		where.Output = os.Stdout
	}
	var err error
	if d.audit, err = audit.Open(where, uuid.NewString(), time.Now, d.config.part("audit")); err != nil {
		return nil, err
	}
	d.atEnd(d.audit.Close)
	d.openTraces()
	sessions, err := audit.OpenSessions(c.File, d.audit, d.config.part("audit"))
	if err != nil {
		return nil, err
	}
	d.atEnd(sessions.Close)
	return sessions.Logger, nil
}

func (d *Daemon) openTraces() {
	c := d.config.Traces
	if c.Collector == "" {
		return
	}
	d.traces = traces.Open(traces.Config{
		Collector: c.Collector, Share: float64(c.Share) / 100, Member: d.config.Name, Version: d.config.Build.Version, Log: d.config.part("traces"),
		TLS: d.trust(),
	})
	d.atEnd(d.traces.Close)
}

// begun is who is told that a journey begins, nil for nobody: pages are opened all the time.
func (d *Daemon) begun() func(journey.ID, *journey.StartRequest) {
	if !d.audit.Wanted() {
		return nil
	}
	return d.audit.Begun
}

// moved tells everybody who wants to know of a journey's step.
func (d *Daemon) moved(r actors.Report) {
	d.logins.Book.Moved(r)
	d.audit.Moved(r)
	d.measured.logins.Reported(r)
	if d.traces != nil {
		d.traces.Moved(r)
	}
}

// watchers are told of requests one after the other.
type watchers []api.Observer

func (all watchers) OnRequest(r *api.Request) {
	for _, w := range all {
		w.OnRequest(r)
	}
}

func (all watchers) OnResponse(r *api.Request, status int) {
	for _, w := range all {
		w.OnResponse(r, status)
	}
}

// watching is who is told of requests, nil for nobody.
func (d *Daemon) watching() api.Observer {
	var all watchers
	if d.audit.Wanted() {
		all = append(all, d.audit)
	}
	if d.traces != nil {
		all = append(all, d.traces)
	}
	if len(all) == 0 {
		return nil
	}
	return all
}

// loginsFolder is where the logins lie in a member's folder for data.
const loginsFolder = "logins"

// openLogins opens what this member remembers of logins, encrypted if the store is.
func (d *Daemon) openLogins(atRest []byte) error {
	c := d.config
	remembered := logins.Config{
		Member: c.Name, Folder: filepath.Join(c.Data, loginsFolder), Most: c.Logins.Most, Keep: c.Logins.Keep, Now: time.Now, Log: c.part("logins"),
		Low: func() bool { return d.store.Metrics().DiskLevel > 0 },
	}
	if atRest != nil {
		var err error
		if remembered.Key, err = hkdf.Expand(sha256.New, atRest, "sojourn/1/logins", secret.Size); err != nil {
			return fmt.Errorf("derive login history key: %w", err)
		}
	}
	book, err := logins.Open(remembered)
	if err != nil {
		return err
	}
	d.atEnd(book.Close)
	d.logins = logins.Cluster{Book: book, Self: d.links.ID(), Others: d.links.Logins(), Tell: d.tell, Log: c.part("logins")}
	d.links.Logins().Serve(d.logins.Answer)
	return nil
}

// IsPlain reports whether there is a store in a member's folder for data that is not encrypted,
// and cannot be any more.
func IsPlain(data string) bool {
	encrypted, err := cts.IsEncrypted(filepath.Join(data, storeFolder))
	return err == nil && !encrypted
}

// storeFolder is where the store lies in a member's folder for data.
const storeFolder = "store"

// atRestKey is the key of the data folder, nil when it is not encrypted.
func atRestKey(c Config) ([]byte, error) {
	switch {
	case !c.Encryption.Enabled:
		return nil, nil
	case c.Encryption.KeyFile != "":
		return readKey(c.Encryption.KeyFile)
	}
	for _, s := range c.Secret.All() { // a folder keeps the key that it was created with
		if key := s.Derive(secret.AtRest); cts.KeyMatches(filepath.Join(c.Data, storeFolder), key) {
			return key, nil
		}
	}
	return c.Secret.Derive(secret.AtRest), nil
}

// dialBy connects over a network whose addresses say nothing.
func dialBy(network Net) outbound.Dial {
	return func(ctx context.Context, _, addr string, _ func(string, string, syscall.RawConn) error) (net.Conn, error) {
		return network.Dial(ctx, addr)
	}
}
