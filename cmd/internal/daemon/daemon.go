package daemon

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"sojourn/actors"
	"sojourn/actors/catalog"
	"sojourn/actors/effect"
	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/notify"
	"sojourn/actors/script/workers"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/cmd/internal/daemon/logins"
	"sojourn/cmd/internal/daemon/metrics"
	"sojourn/cmd/internal/daemon/traces"
	"sojourn/cmd/internal/realmdir"
	"sojourn/cmd/internal/secret"
	"sojourn/cts"
	"sojourn/cts/grant"
	"sojourn/cts/sessions"
	"sojourn/http/api/admin"
	"sojourn/http/outbound"
	"sojourn/http/server"
	"sojourn/internal/realm"
	"sojourn/internal/users/argon2"
	"sojourn/internal/users/ldap"
	"sojourn/internal/users/password"
	"sojourn/internal/users/userstore"
)

// Config is what a member needs beside its own configuration.
type Config struct {
	config.Config
	Secret secret.Secret
	// Build names the program in serverinfo/version.
	Build admin.Build
	Log   *slog.Logger
	// Mails is where mails are written that no mail server takes; nil: there are none.
	Mails io.Writer
	// Net is the network to serve on; nil is the operating system's.
	Net Net
	// Boottime is the clock of leases: it goes on while the machine sleeps.
	// nil is the kernel's CLOCK_BOOTTIME.
	Boottime func() time.Duration
	// Hashing is what new passwords are hashed with; zero is
	// password.DefaultParams.
	Hashing password.Params
}

func (c Config) part(name string) *slog.Logger { return c.Log.With("part", name) }

// Daemon is a member: its files are open and its ports are bound.
type Daemon struct {
	config    Config
	known     *x509.CertPool // authorities of other servers; nil: the system's
	links     *memberLinks
	store     *cts.Store
	folder    *realmdir.Folder // of realms, nil when they are only stored
	registry  *runRegistry
	keys      *keyManager
	grants    *grant.Service // of applications
	webhooks  *outbound.Webhooks
	sessions  *sessions.Service
	changes   *sessions.Feed
	argon2    *argon2.Hasher
	hashing   *userstore.HashPool
	passwords *userstore.Embedded // of users in the store
	logins    logins.Cluster
	measured  measured
	metrics   *metrics.Metrics
	audit     *audit.Trail
	traces    *traces.Tracer // nil when nobody collects them
	scripts   *workers.Pool
	pushes    *effect.Pushes
	notifier  *notify.Notifier // nil if this member cannot send email
	journeys  *actors.Journeys
	server    *server.Server // nil once it has served

	directories map[realm.Name]directory // of users who are not in the store, by their realm's key
	others      *ldap.Directories        // that trees name

	ends    []func() error // of all that is open, in the order in which it was opened
	rest    func()         // ends what goes on in the background
	removed chan struct{}  // closed when this run is taken to be over
	leaving atomic.Bool
	seen    atomic.Pointer[glance]
}

// keptChanges is how many changes of sessions a member keeps for those who listen,
// about a kilobyte each: what a listener may fall behind, or be away for.
const keptChanges = 8192

// dialTime bounds how long it takes to connect to a server that an administrator names.
const dialTime = 5 * time.Second

// New opens the data folder, binds the ports and makes itself known to the
// cluster. One that comes back to its cluster refuses clients until it can answer,
// for a second at most. The member does not answer before Await has returned and Run
// was called. After an error nothing is left open.
func New(ctx context.Context, c Config) (_ *Daemon, err error) {
	dial := outbound.SystemDial(dialTime)
	if c.Net == nil {
		c.Net = systemNet{}
	} else { // whose addresses say nothing
		dial = dialBy(c.Net)
	}
	for _, w := range Warnings(c.Config) {
		c.Log.Warn("configuration warning", "setting", w.Key, "why", w.Message)
	}
	known, err := authorities(c.CA)
	if err != nil {
		return nil, err
	}
	d := &Daemon{config: c, known: known, changes: sessions.NewFeed(keptChanges), rest: func() {}, removed: make(chan struct{}), directories: map[realm.Name]directory{}}
	defer func() {
		if err != nil {
			err = errors.Join(err, d.Close())
		}
	}()
	sessionLines, err := d.openAudit()
	if err != nil {
		return nil, err
	}

	// The other members: from here on they find a port, and nobody behind it.
	d.links, err = openLinks(linksConfig{Cluster: c.Cluster, Name: c.Name, Secret: c.Secret, Net: c.Net, Log: c.Log})
	if err != nil {
		return nil, err
	}
	d.atEnd(d.links.Close)
	c.Log = d.links.config.Log // logs members by name
	d.config.Log = c.Log

	// What is kept, and what follows from it.
	events := &dispatcher{changes: d.changes}
	atRest, err := atRestKey(c)
	if err != nil {
		return nil, err
	}
	if err := mayFound(c.Config); err != nil {
		return nil, err
	}
	if d.store, err = cts.Start(d.storeConfig(atRest, events)); err != nil {
		return nil, fmt.Errorf("open the token store: %w", err)
	}
	d.atEnd(d.closeStore)
	if err := noteSecret(c); err != nil {
		return nil, err
	}
	d.atEnd(surely(d.changes.Close))
	catalog := catalog.New(d.store.Configuration, nodes.Builtin(), deployment(c.Config), c.Log, time.Now)
	values := operatorValues{c.Scripts.Values, c.part("scripts"), publicHost(c.HTTP)}
	catalog.LookupPlaceholder = values.placeholder
	if c.RealmsDir != "" {
		if d.folder, err = realmdir.Open(c.RealmsDir, d.store.Configuration, deployment(c.Config), c.part("realms")); err != nil {
			return nil, err
		}
	}
	d.registry = newRegistry(d.store.Configuration, d.links.ID(), d.store.ID(), d.configured, c.part("runs"), func() { close(d.removed) })
	d.keys, err = newKeys(keysConfig{
		Documents: d.store.Configuration, Reached: d.store.AwaitReadLease, Secret: c.Secret, Realms: catalog, Log: c.part("keys"),
	})
	if err != nil {
		return nil, fmt.Errorf("create keys: %w", err)
	}
	d.grants = d.makeGrants(catalog)
	d.webhooks, err = outbound.NewWebhooks(outbound.WebhooksConfig{
		Documents: d.store.Configuration, Hosts: c.Webhooks.Hosts, Dial: dial, TLS: d.trust(), Log: c.part("webhooks"),
		Resolve: func(webhook json.RawMessage) json.RawMessage {
			return node.ResolveDocument(webhook, values.placeholder)
		},
	})
	if err != nil {
		return nil, fmt.Errorf("start webhooks: %w", err)
	}
	d.atEnd(surely(d.webhooks.Close))
	foreign, err := foreignTokens(c.Migration, c.UserSuffix)
	if err != nil {
		return nil, err
	}
	if d.sessions, err = sessions.New(d.sessionsConfig(catalog, foreign, sessionLines)); err != nil {
		return nil, fmt.Errorf("start session service: %w", err)
	}
	events.to.Store(&listeners{catalog, d.registry, d.keys, d.sessions, d.webhooks})

	// Who logs in, and how.
	d.argon2 = argon2.New(argon2.Config{DisabledKernels: c.Argon2.Without, Log: c.part("argon2")})
	d.atEnd(surely(d.argon2.Close))
	if d.hashing, err = userstore.NewHashPool(d.hashingConfig()); err != nil {
		return nil, fmt.Errorf("start the hashing pool: %w", err)
	}
	d.atEnd(surely(d.hashing.Close))
	users, err := d.openUsers()
	if err != nil {
		return nil, err
	}
	client := outbound.NewClient(outbound.NewHosts(c.Scripts.Hosts), dial, d.trust())
	d.atEnd(surely(client.Close))
	d.others = ldap.NewDirectories(ldap.DirectoriesConfig{Allowlist: client, TLS: d.trust()})
	d.atEnd(surely(d.others.Close))
	mailer, err := d.openMailer(client)
	if err != nil {
		return nil, err
	}
	d.measured.pace.Measured = d.pace
	if err := d.openLogins(atRest); err != nil {
		return nil, err
	}
	transactions := effect.NewTransactions(d.store.Tokens, users, rand.Reader, time.Now)
	scripts, err := d.openScripts(client, values)
	if err != nil {
		return nil, err
	}
	port, err := listen(c.Net, c.HTTP.Addr)
	if err != nil {
		return nil, err
	}
	d.atEnd(port.Close)
	if err := d.openPushes(users, port.Addr()); err != nil {
		return nil, err
	}
	if err := d.openNotifier(catalog, port.Addr()); err != nil {
		return nil, err
	}
	providers := d.openProviders(dial, port.Addr())
	if d.journeys, err = actors.New(d.journeysConfig(catalog, users, transactions, mailer, scripts, providers, port.Addr())); err != nil {
		return nil, fmt.Errorf("start journeys: %w", err)
	}
	d.atEnd(surely(d.journeys.Close))
	d.links.Serve(d.journeys.TryServeInline, d.journeys.Serve)

	if d.metrics, err = metrics.New(d.sample); err != nil {
		return nil, err
	}

	// The clients: a port, which stays closed while others answer them better.
	from, err := server.ClientIP(c.HTTP.Proxies, c.part("http"))
	if err != nil {
		return nil, err
	}
	api, err := d.makeAPI(catalog, users, transactions, from, port.Addr())
	if err != nil {
		return nil, err
	}
	pages, err := d.pages(api, catalog)
	if err != nil {
		return nil, err
	}
	applications, err := d.applications(api, catalog, pages, users, scripts, client, port.Addr())
	if err != nil {
		return nil, err
	}
	served, err := d.serverConfig(port, api, pages, applications, catalog, users)
	if err != nil {
		return nil, err
	}
	if d.server, err = server.Listen(served); err != nil {
		return nil, err
	}
	d.atEnd(d.closeServer)
	d.measured.server = d.server
	if err := d.openMetrics(); err != nil {
		return nil, err
	}
	if err := d.enter(ctx, port, catalog); err != nil {
		return nil, err
	}
	return d, nil
}

// atEnd keeps what ends a part. Parts end the other way round than they began.
func (d *Daemon) atEnd(end func() error) { d.ends = append(d.ends, end) }

// surely is an end that cannot fail.
func surely(end func()) func() error { return func() error { end(); return nil } }

// Close gives up a member that was never Run.
func (d *Daemon) Close() error {
	var errs []error
	for _, end := range slices.Backward(d.ends) {
		errs = append(errs, end())
	}
	d.ends = nil
	return errors.Join(errs...)
}

// Await returns when the member answers requests, or when ctx ends. A member
// that waits for others to found a cluster with may need a while; until then
// Run answers that it is unavailable.
func (d *Daemon) Await(ctx context.Context) error {
	if err := d.store.AwaitReady(ctx); err != nil {
		return fmt.Errorf("open the token store: %w", err)
	}
	patience := registryPatience
	if d.store.Metrics().DiskLevel > 0 { // it answers, but stores nothing new
		patience = 0
	}
	d.registry.Await(ctx, patience)
	if d.folder != nil && d.store.Metrics().Leader {
		d.folder.Begin(ctx)
	}
	d.found(ctx)
	return nil
}

// Addr is where the member answers HTTP.
func (d *Daemon) Addr() net.Addr { return d.server.Addr() }

// ClusterAddr is where other members reach this one; empty for a member alone.
func (d *Daemon) ClusterAddr() string { return d.links.Address() }

// Denied is how many sessions that their holders keep this member knows to have
// been ended before their time.
func (d *Daemon) Denied() int { return d.store.Metrics().RevokedSessions }

// Passwords counts what this member's embedded store did for logins.
func (d *Daemon) Passwords() userstore.EmbeddedMetrics { return d.passwords.Metrics() }
