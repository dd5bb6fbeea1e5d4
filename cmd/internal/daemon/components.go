package daemon

import (
	"context"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"syscall"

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
	"sojourn/http/clientstatus"
	"sojourn/http/outbound"
	"sojourn/internal/users/userstore"
)

// This file builds the configuration of each component of a member. New determines the startup
// order.

// storeConfig returns the configuration of the replicated store. storeKey encrypts the store's
// files, and events receives its document and session changes.
func (d *Daemon) storeConfig(storeKey []byte, events *storeEventDispatcher) cts.Config {
	c := d.config
	backups := backupKeys(c.Secret)
	expect, join := c.BootstrapRole()
	return cts.Config{
		Dir:             filepath.Join(c.Data, storeDir),
		Key:             storeKey,
		BackupKey:       backups[0],
		OldBackupKeys:   backups[1:],
		Release:         c.Build.Version,
		HotSessions:     c.Limits.Sessions,
		DiskMin:         uint64(c.Limits.MinFreeDisk), //nolint:gosec // validated to be positive
		Log:             c.componentLog("cts"),
		Network:         d.links.StoreNetwork(),
		Address:         d.links.Address(),
		Name:            c.Name,
		Join:            join,
		Expect:          expect,
		UnansweredSeeds: d.links.UnansweredSeeds,
		Standby:         c.Cluster.Standby,
		HeldLevel:       c.Cluster.HeldLevel(),
		Slow:            c.Cluster.TimeoutFactor,
		Boottime:        c.Boottime,
		Now:             d.clock.Now,
		CheckClock:      d.clock.Err,
		BeforeWrite:     c.beforeWrite,
		AfterWrite:      c.afterWrite,
		BeforeLogFlush:  c.BeforeLogFlush,
		OnDocument:      events.onDocumentChange,
		RequireRealms:   true,
		UniqueEmail:     events.requiresUniqueEmail,
		OnSession:       events.onSessionEvent,
		OnJob:           events.onJobStored,
		OnLeadership:    events.onLeadershipChange,
	}
}

// sessionsConfig returns the configuration of the session service. amTokens reads sessions that
// PingAM issued, and is nil unless a migration is configured.
func (d *Daemon) sessionsConfig(catalog *catalog.Catalog, amTokens sessions.ForeignTokenReader, audit *slog.Logger) sessions.Config {
	c := d.config
	return sessions.Config{
		Store:            sessionStore{d.store},
		Realms:           realmsWithFallback{catalog},
		Grants:           d.grants,
		Applications:     d.logouts,
		PrepareCleanup:   d.prepareSessionCleanup,
		Keys:             d.keys.SessionKeys,
		ClientSideKeys:   d.keys.ClientSideKeys,
		CheckKeysCurrent: d.keys.Sync,
		Foreign:          amTokens,
		PrepareWebhooks:  d.prepareWebhooks,
		ServerID:         c.Cookie.LBValue,
		Audit:            audit,
		Now:              d.clock.Now,
		Rand:             rand.Reader,
	}
}

// hashingConfig returns the configuration of the worker pool that hashes passwords.
func (d *Daemon) hashingConfig() userstore.HashPoolConfig {
	c := d.config
	return userstore.HashPoolConfig{
		Workers: c.Limits.HashWorkers, Queue: c.Limits.HashQueue, Argon2: d.argon2, Params: c.Hashing, Rand: rand.Reader,
	}
}

// journeysConfig returns the configuration of the journey engine, which runs logins. It connects
// the engine to the cluster and to the services that nodes use.
func (d *Daemon) journeysConfig(
	catalog *catalog.Catalog, users userstore.ByRealm, transactions *effect.Transactions, mailer effect.Mailer, scripts *effect.Scripts, providers effect.IdentityProviderClient,
) actors.Config {
	c := d.config
	return actors.Config{
		Self:            d.links.ID(),
		View:            d.links.View,
		Transport:       d.links.JourneyPeers(),
		CheckQuorum:     d.store.AwaitReadLease,
		CheckClock:      d.clock.Err,
		InMinority:      d.isPartitioned,
		CanServeReads:   d.store.CanServeReads,
		IsLeaseOverdue:  d.store.IsLeaseOverdue,
		DefaultReplicas: c.Journeys.Replicas,
		OnStart:         d.loginStartHook(),
		OnProgress:      d.logins.History.Traffic.Count,
		OnStep:          d.reportStep,
		Registry:        d.registry,
		ReplicaChoices:  d.registry,
		Catalog:         catalog,
		Effects: effect.Config{
			Users: users, Sessions: d.sessions, Suffix: c.UserSuffix, Meter: &d.monitoring.meters, Cookies: d.keys.Codec(),
			Host: d.public.fromFile.authority, UpgradeTemplate: newTemplateUpgrader(), DerivationKey: c.Secret.Original().Derive(secret.AppSecrets),
			Mail: mailer, Documents: withBuiltInTemplates{stored: d.store.Configuration, builtIn: catalog.BuiltIn}, LookupPlaceholder: catalog.LookupPlaceholder, Transactions: transactions, Scripts: scripts, AnswerHasher: d.hashing,
			Editor: *d.users.Editor, Directories: d.nodeDirectories, Providers: providers, Pushes: d.pushes, LoadScript: catalog.LoadScript,
			Logger: c.componentLog("journeys"),
		},
		Sessions:   d.sessions,
		Tokens:     d.store.Tokens,
		Keys:       d.keys.SessionIDKeys(),
		DigestKey:  c.Secret.Original().Derive(secret.AnswerDigest),
		Logger:     c.componentLog("journeys"),
		Now:        d.clock.Now,
		Rand:       rand.Reader,
		MaxWaiting: int64(c.Limits.Journeys),
		MaxStored:  4 * int64(c.Limits.Journeys), // stored logins use disk instead of memory, so their limit is higher
		LoginPage:  d.public.loginPageURL,
	}
}

// openAudit opens the audit log and the trace exporter, and returns the logger for session events.
func (d *Daemon) openAudit() (*slog.Logger, error) {
	c := d.config.Audit
	opts := audit.Options{Dir: c.Dir, MaxSizeMiB: c.MaxFileMiB, MaxBackups: c.MaxRotatedFiles, Syslog: c.Syslog}
	if c.Stdout {
		opts.Output = os.Stdout
	}
	var err error
	if d.audit, err = audit.Open(opts, uuid.NewString(), d.clock.Now, d.config.componentLog("audit")); err != nil {
		return nil, err
	}
	d.addCleanup(d.audit.Close)
	d.openTraces()
	sessions, err := audit.OpenSessionLog(c.File, d.audit, d.config.componentLog("audit"))
	if err != nil {
		return nil, err
	}
	d.addCleanup(sessions.Close)
	return sessions.Logger, nil
}

// openTraces starts exporting OpenTelemetry traces, if a collector is configured.
func (d *Daemon) openTraces() {
	c := d.config.Traces
	if c.Collector == "" {
		return
	}
	var transport http.RoundTripper
	if d.network.Proxy != nil {
		transport = transportTo(d.network, c.Collector)
	}
	d.traces = traces.Open(traces.Config{
		Collector: c.Collector, SampleRatio: float64(c.SamplePercent) / 100, Member: d.config.Name, Version: d.config.Build.Version, Log: d.config.componentLog("traces"),
		TLS: d.clientTLSConfig(), Transport: transport,
	})
	d.addCleanup(d.traces.Close)
}

// loginStartHook returns the function that audits the start of a login. It returns nil if the audit
// log is disabled, to save work on every load of a login page.
func (d *Daemon) loginStartHook() func(journey.ID, *journey.StartRequest) {
	if !d.audit.Enabled() {
		return nil
	}
	return d.audit.LogLoginStart
}

// reportStep passes the report of a login step to the login history, the audit log, the metrics and
// the tracer.
func (d *Daemon) reportStep(r actors.Report) {
	d.logins.History.RecordStep(r)
	d.audit.LogStep(r)
	d.monitoring.logins.ObserveStep(r)
	if d.traces != nil {
		d.traces.TraceStep(r)
	}
}

// requestObservers notifies several observers, in order, of the start and end of each API request.
type requestObservers []api.Observer

func (o requestObservers) OnRequest(r *api.Request) {
	for _, w := range o {
		w.OnRequest(r)
	}
}

func (o requestObservers) OnResponse(r *api.Request, status int) {
	for _, w := range o {
		w.OnResponse(r, status)
	}
}

// requestObserver returns the observer that passes API requests to the audit log and the tracer, or
// nil if both are disabled.
func (d *Daemon) requestObserver() api.Observer {
	var observers requestObservers
	if d.audit.Enabled() {
		observers = append(observers, d.audit)
	}
	if d.traces != nil {
		observers = append(observers, d.traces)
	}
	if len(observers) == 0 {
		return nil
	}
	return observers
}

// The subdirectories of the data directory for the login history, and for the other events of users' timelines.
const (
	loginsDir = "logins"
	eventsDir = "events"
)

// loginsPerEvent is the ratio between the limits of those two.
const loginsPerEvent = 4

// openLoginHistory opens this member's login history and serves it to the other members. If
// storeKey is not nil, the history is encrypted with a key derived from it.
func (d *Daemon) openLoginHistory(storeKey []byte) error {
	c := d.config
	cfg := logins.Config{
		Member: c.Name, Dir: filepath.Join(c.Data, loginsDir), MaxLogins: c.Logins.MaxRecords, Retention: c.Logins.Retention, Now: d.clock.Now, Log: c.componentLog("logins"),
		CheckClock: d.clock.Err,
		IsDiskLow:  func() bool { return d.store.Metrics().DiskLevel > 0 },
	}
	if storeKey != nil {
		var err error
		if cfg.Key, err = hkdf.Expand(sha256.New, storeKey, "sojourn/1/logins", secret.Size); err != nil {
			return fmt.Errorf("derive login history key: %w", err)
		}
	}
	clients := clientstatus.NewRecorder(d.clock.Now())
	cfg.Clients = clients
	history, err := logins.Open(cfg)
	if err != nil {
		return err
	}
	d.addCleanup(history.Close)
	cfg.Dir = filepath.Join(c.Data, eventsDir)
	cfg.Clients = nil
	cfg.MaxLogins = (cfg.MaxLogins + loginsPerEvent - 1) / loginsPerEvent
	events, err := logins.OpenEvents(cfg)
	if err != nil {
		return err
	}
	d.addCleanup(events.Close)
	d.logins = logins.Cluster{
		History: history, Events: events, Clients: clients,
		Self: d.links.ID(), Peers: d.links.LoginPeers(), LocalStatus: d.localStatus, Log: c.componentLog("logins"),
	}
	d.links.LoginPeers().Serve(d.logins.ServePeer)
	return nil
}

// HasUnencryptedStore reports whether a data directory contains a store that was created without
// encryption at rest. Such a store cannot be encrypted later.
func HasUnencryptedStore(dataDir string) bool {
	encrypted, err := cts.IsEncrypted(filepath.Join(dataDir, storeDir))
	return err == nil && !encrypted
}

// storeDir is the subdirectory of the data directory that holds the replicated store.
const storeDir = "store"

// loadAtRestKey returns the key that encrypts the data directory, or nil if encryption at rest is
// disabled. The key is read from encryption.keyFile, or else derived from the cluster secret.
func loadAtRestKey(c Config) ([]byte, error) {
	switch {
	case !c.Encryption.Enabled:
		return nil, nil
	case c.Encryption.KeyFile != "":
		return readKeyFile(c.Encryption.KeyFile)
	}
	for _, s := range c.Secret.All() { // after a secret rotation, the store still uses the key that it was created with
		if key := s.Derive(secret.AtRest); cts.KeyMatches(filepath.Join(c.Data, storeDir), key) {
			return key, nil
		}
	}
	return c.Secret.Derive(secret.AtRest), nil
}

// dialerFor returns an outbound dialer for a simulated network. It skips the SSRF check of the
// resolved address, because such a network has no real IP addresses.
func dialerFor(network Net) outbound.Dial {
	return func(ctx context.Context, _, addr string, _ func(string, string, syscall.RawConn) error) (net.Conn, error) {
		return network.Dial(ctx, addr)
	}
}
