package bench

import (
	"context"
	_ "embed"
	"fmt"
	"slices"

	"sojourn/http/client"
)

// storeSubjectSpecs returns the benchmark cases of the --stores flag. They compare the places to
// store login state (memory, token store or JWT), and server-side with client-side sessions. Each
// case has a variant for a single member and one for a cluster.
func storeSubjectSpecs() []subjectSpec {
	journey := func(realm string) subjectFactory {
		return func(_ *subjectBuilder, target *benchTarget, name string) Subject {
			server := target.server
			server.Realm, server.Journey = realm, multiPageJourneyName
			return LoginSubject(name, server, target.trivialHashUser)
		}
	}
	validate := func(realm string, sessions int) subjectFactory {
		return func(_ *subjectBuilder, target *benchTarget, name string) Subject {
			server := target.server
			server.Realm, server.Journey = realm, onePageJourneyName
			return ValidateSubject(name, server, target.trivialHashUser, sessions)
		}
	}
	specs := []subjectSpec{
		{name: "journey-memory", build: journey("/memory"), help: `a four-page journey (name, choice, question, password with a
trivial hash) that creates a session, with the login state
in memory`},
		{name: "journey-cts", cpuBaseline: "journey-memory", build: journey("/cts"), help: "journey-memory with the login state in the token store"},
		{name: "journey-jwt", cpuBaseline: "journey-memory", build: journey("/jwt"), help: "journey-memory with the login state encrypted in authId"},
		{name: "validate-stored", build: validate("/memory", sessionsPerWorker), help: `validation of server-side sessions, which every member caches
in memory; each worker cycles through 1250 sessions`},
		{name: "validate-client", cpuBaseline: "validate-stored", build: validate("/client", sessionsPerWorker), help: `validation of the same number of client-side sessions: decrypt,
verify and check the denylist. With 16 workers, half of the
tokens fit in the member's cache`},
		// The "validate-client-again" case is allowed to use less CPU than its baseline, which
		// validates server-side sessions. A client-side token that the member has already cached
		// can be just as cheap to validate.
		{name: "validate-client-again", cpuBaseline: "validate-stored", mayBeatMemory: true, build: validate("/client", 1), help: `repeated validation of one client-side session per worker,
which the member serves from its cache`},
	}
	for i := range specs {
		specs[i].defaultSets, specs[i].needsStartedMember = setStores, true
	}
	for _, spec := range slices.Clone(specs) {
		spec.name, spec.help = clusterPrefix+spec.name, ""
		if spec.cpuBaseline != "" {
			spec.cpuBaseline = clusterPrefix + spec.cpuBaseline
		}
		specs = append(specs, spec)
	}
	return specs
}

// storeRealmSettings returns the authentication settings, in JSON and by realm name, of the test
// realms in which --stores compares the ways of storing logins and sessions.
func storeRealmSettings() map[string]string {
	return map[string]string{
		"memory": `{"trees":{"authenticationSessionsStateManagement":"In-Memory"}}`,
		"cts":    `{"trees":{"authenticationSessionsStateManagement":"CTS"}}`,
		"jwt":    `{"trees":{"authenticationSessionsStateManagement":"JWT"}}`,
		"client": `{"trees":{"authenticationSessionsStateManagement":"In-Memory"},"general":{"statelessSessionsEnabled":true}}`,
	}
}

// sessionsPerWorker is the number of sessions that a worker cycles through. With 16 workers, the
// total is twice the size of a member's cache of decrypted tokens.
const sessionsPerWorker = 1250

// Names of the journeys that the store subjects use. pagesExport holds their definitions.
const (
	multiPageJourneyName = "BenchPages"
	onePageJourneyName   = "BenchLogin"
)

//go:embed pages.json
var pagesExport []byte

// createStoreRealms creates the realms that --stores compares, each with the test journeys and the
// user "bench-write".
func createStoreRealms(ctx context.Context, c *client.Client) error {
	for name, settings := range storeRealmSettings() {
		if err := c.CreateRealm(ctx, "/", name); err != nil {
			return fmt.Errorf("create benchmark realm %s: %w", name, err)
		}
		realm := "/" + name
		if err := c.PutSettings(ctx, realm, "authentication", []byte(settings)); err != nil {
			return fmt.Errorf("configure the stores of realm %s: %w", name, err)
		}
		if _, err := importUser(ctx, c, realm, "bench-write", TrivialHash); err != nil {
			return err
		}
		if err := importJourneys(ctx, c, realm, pagesExport); err != nil {
			return err
		}
	}
	return nil
}
