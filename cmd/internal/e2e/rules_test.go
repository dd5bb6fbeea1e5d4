package e2e

// Package names in this file are relative to the module, and may be patterns for path.Match.

// layerOrder lists the top-level directories from the highest layer to the lowest. A package and
// its tests may import only from their own layer and from lower layers.
func layerOrder() []string {
	return []string{"cmd", "http", "actors", "cts", "cluster", "internal"}
}

// purePackages use no goroutine, clock, random source, network, disk or logger, and import only each other.
func purePackages() []string {
	return []string{
		"cmd/internal/chaos/history", "cmd/internal/secret",
		"http/changelog", "http/logbook", "http/wire",
		"actors/account", "actors/analysis", "actors/callback", "actors/chain", "actors/diagram", "actors/diagram/layout", "actors/draft",
		"actors/internal/record", "actors/internal/register", "actors/journey", "actors/node", "actors/node/fact", "actors/nodes",
		"actors/realm", "actors/script", "actors/transaction", "actors/tree",
		"cts/clientside", "cts/internal/latency", "cts/internal/lease", "cts/internal/roster", "cts/internal/site", "cts/record",
		"cts/session", "cts/token",
		"cluster/incarnation", "cluster/placement", "cluster/quorum",
		"internal/amexport", "internal/amjson", "internal/cache", "internal/codec", "internal/filter", "internal/keycloak", "internal/language",
		"internal/mail", "internal/policy", "internal/realm", "internal/realm/settings", "internal/redact", "internal/stringprep", "internal/textencoding",
		"internal/unavailable", "internal/urlmatch", "internal/users/factor", "internal/users/identity", "internal/users/passkey", "internal/users/password",
		"internal/users/userfile",
	}
}

// impureImports lists the standard packages that a pure package may not import. log/slog is allowed
// because secret types implement slog.LogValuer; TestPureCode rejects its other uses.
func impureImports() []string {
	return []string{
		"os", "os/exec", "os/signal", "io/ioutil", "net", "net/http", "net/rpc", "net/smtp", "syscall", "log",
		"crypto/rand", "math/rand", "math/rand/v2", "sync", "sync/atomic", "database/sql", "unsafe", "plugin",
	}
}

// libraryOwners maps a third-party library to the only packages that may import it.
func libraryOwners() map[string][]string {
	return map[string][]string{
		"github.com/GehirnInc/crypt":        {"internal/users/password"},
		"github.com/asynkron/protoactor-go": {"actors", "cts", "internal/actorsystem"},
		"github.com/coreos/go-oidc/v3":      {"actors/idp"},
		"github.com/dgraph-io/badger/v4":    {"cts", "cts/internal/*"},
		"github.com/go-crypt/x":             {"internal/users/password"},
		"github.com/go-ldap/ldap/v3":        {"internal/users/ldap", "internal/users/ldap/ldaptest", "internal/users/ldap/sambatest"},
		"github.com/go-webauthn/webauthn":   {"internal/users/passkey", "internal/users/passkey/passkeytest"},
		"github.com/hashicorp/memberlist":   {"cluster", "cluster/simnet"},
		"github.com/hashicorp/raft":         {"cluster/simnet", "cts", "cts/ctstest", "cts/internal/*"},
		"github.com/hashicorp/raft-wal":     {"cts", "cts/internal/*"},
		"github.com/prometheus":             {"cmd/internal/daemon/metrics"},
		"github.com/spf13/cobra":            {"cmd/internal/cli", "cmd/internal/cli/*", "cmd/internal/bench", "cmd/internal/chaos"},
		"github.com/wneessen/go-mail":       {"internal/mail/smtp"},
		"go.opentelemetry.io/otel":          {"cmd/internal/daemon/traces"},
		"golang.org/x/crypto/acme":          {"cmd/internal/autotls"},
		"golang.org/x/oauth2":               {"actors/idp", "internal/mail/smtp"},
		"modernc.org/libquickjs":            {"actors/script/machine"},
	}
}

// boundary forbids imports within the layers, for non-test code.
type boundary struct {
	principle string
	packages  []string
	forbidden []string
}

func boundaries() []boundary {
	return []boundary{
		{
			principle: "the store meets its users only in the daemon",
			packages:  []string{"actors", "actors/*", "actors/*/*", "http/*", "http/*/*"},
			forbidden: []string{"cts", "cluster"},
		},
		{
			principle: "pages, the console and clients write only through the REST API",
			packages:  []string{"http/page", "http/page/*", "http/console", "http/console/*", "http/manage/*", "http/client"},
			forbidden: []string{"cts/record", "cts/job", "cts/sessions", "http/service/*", "http/api/admin", "http/api/users"},
		},
		{
			principle: "services know nothing of HTTP",
			packages:  []string{"http/service/*"},
			forbidden: []string{"net/http", "http/api", "http/api/*", "http/client"},
		},
	}
}
