package bench

import (
	"context"
	_ "embed"
	"fmt"
	"slices"

	"sojourn/http/client"
)

// storeSubjects compare stores: a realm for each place where journeys can be kept, and one
// whose sessions are with the client. Each is there at a cluster as well.
func storeSubjects() []entry {
	journey := func(realm string) maker {
		return func(_ *subjectMaker, at *benchTarget, name string) Subject {
			server := at.server
			server.Realm, server.Journey = realm, pagesName
			return Login(name, server, at.least)
		}
	}
	validate := func(realm string, sessions int) maker {
		return func(_ *subjectMaker, at *benchTarget, name string) Subject {
			server := at.server
			server.Realm, server.Journey = realm, pageName
			return Validate(name, server, at.least, sessions)
		}
	}
	all := []entry{
		{name: "journey-memory", make: journey("/memory"), help: `a four-page journey (name, choice, question, password with a
trivial hash) that creates a session, with the login state
in memory`},
		{name: "journey-cts", cpuOf: "journey-memory", make: journey("/cts"), help: "journey-memory with the login state in the token store"},
		{name: "journey-jwt", cpuOf: "journey-memory", make: journey("/jwt"), help: "journey-memory with the login state encrypted in authId"},
		{name: "validate-stored", make: validate("/memory", sessionsOfWorker), help: `validation of server-side sessions, which every member caches
in memory; each worker cycles through 1250 sessions`},
		{name: "validate-client", cpuOf: "validate-stored", make: validate("/client", sessionsOfWorker), help: `validation of the same number of client-side sessions: decrypt,
verify and check the denylist. With 16 workers, half of the
tokens fit in the member's cache`},
		// A token that a member remembers having opened is as good as memory.
		{name: "validate-client-again", cpuOf: "validate-stored", behind: true, make: validate("/client", 1), help: `repeated validation of one client-side session per worker,
which the member serves from its cache`},
	}
	for i := range all {
		all[i].sets, all[i].own = stores, true
	}
	for _, e := range slices.Clone(all) {
		e.name, e.help = clusterPrefix+e.name, ""
		if e.cpuOf != "" {
			e.cpuOf = clusterPrefix + e.cpuOf
		}
		all = append(all, e)
	}
	return all
}

func storeRealms() map[string]string {
	return map[string]string{
		"memory": `{"trees":{"authenticationSessionsStateManagement":"In-Memory"}}`,
		"cts":    `{"trees":{"authenticationSessionsStateManagement":"CTS"}}`,
		"jwt":    `{"trees":{"authenticationSessionsStateManagement":"JWT"}}`,
		"client": `{"trees":{"authenticationSessionsStateManagement":"In-Memory"},"general":{"statelessSessionsEnabled":true}}`,
	}
}

// sessionsOfWorker is how many sessions a worker validates in turn. Those of 16
// workers are twice as many as a member remembers tokens that it has opened.
const sessionsOfWorker = 1250

// pagesName is the journey of several pages of these subjects, pageName one of one
// page, pagesExport both.
const (
	pagesName = "BenchPages"
	pageName  = "BenchLogin"
)

//go:embed pages.json
var pagesExport []byte

// makeStores makes the realms, each with the journey and the user bench-write.
func makeStores(ctx context.Context, c *client.Client) error {
	for name, settings := range storeRealms() {
		if err := c.CreateRealm(ctx, "/", name); err != nil {
			return fmt.Errorf("create benchmark realm %s: %w", name, err)
		}
		realm := "/" + name
		if err := c.PutSettings(ctx, realm, "authentication", []byte(settings)); err != nil {
			return fmt.Errorf("configure the stores of realm %s: %w", name, err)
		}
		if _, err := importUser(ctx, c, realm, "bench-write", LeastHash); err != nil {
			return err
		}
		if err := storeJourneys(ctx, c, realm, pagesExport); err != nil {
			return err
		}
	}
	return nil
}
