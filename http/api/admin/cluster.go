package admin

import (
	"context"
	"net/http"
	"time"

	"sojourn/actors/catalog"
	"sojourn/http/api"
	"sojourn/http/journeyhistory"
	"sojourn/http/logbook"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Cluster is the API module for operating the cluster. The endpoints of any nil field are not
// mounted and return 404.
type Cluster struct {
	Health  Health
	Members Members
	Standby Standby
	Keys    Keys
	Backups Backups
	Logins  Logins
	Build   Build
	// Setup reports which steps of setting up a new installation are done.
	Setup func(context.Context) (wire.Setup, error)
	// Prove returns a value that only this cluster can derive from the challenge, and that grants nothing. It is required.
	Prove func(challenge string) (string, error)
	// Traffic sums the counts of a journey over the members. It is required if Logins is set.
	Traffic func(context.Context, logbook.TrafficQuery) (logbook.Traffic, error)
	// RealmCreated returns when a realm was created, or the zero time. It is required if Logins is set.
	RealmCreated func(context.Context, realm.Name) (time.Time, error)
	// User looks up the account that a timeline is about. It is required if Logins is set.
	User func(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
	// ReadJourneys is config.Service.ReadJourneys, and Derived is catalog.Catalog.Derived. They are required if Logins is set.
	ReadJourneys func(context.Context, realm.Name, func(*journeyhistory.History) error) error
	Derived      func(realm.SignIn) catalog.Derived

	limiter *callerLimiter // limits each caller to one login history query at a time
}

// Mount implements api.Module. It returns the serverinfo and health endpoints, and the operations
// for backups, members, keys and the login history.
func (c Cluster) Mount() (api.RouteTable, error) {
	c.limiter = newCallerLimiter()
	cluster := api.Endpoint{Name: "global-config", Versions: []string{"1.0", "2.0"}, LargeBody: true, Scope: api.AllRealms}
	addOperation := func(access api.Access, method, path, action string, run func(*api.Request) error) {
		cluster.Operations = append(cluster.Operations, api.Operation{Method: method, Path: path, Action: action, Access: access, Run: run})
	}
	if c.Backups != nil {
		addOperation(api.Admin, http.MethodGet, "sojourn/backup", "", api.WithRecentLogin(c.downloadBackup))
		addOperation(api.Admin, http.MethodPost, "sojourn/backup", "", api.WithRecentLogin(c.restoreBackup))
	}
	if c.Members != nil {
		addOperation(api.Reader, http.MethodGet, "sojourn/members", "", c.listMembers)
		addOperation(api.Admin, http.MethodPost, "sojourn/members/{id}", "remove", memberAction(c.Members.Remove))
		addOperation(api.Admin, http.MethodPost, "sojourn/members/{id}", "promote", memberAction(c.Members.Promote))
	}
	if c.Setup != nil {
		addOperation(api.Admin, http.MethodGet, "sojourn/setup", "", c.getSetup)
	}
	if c.Standby != nil {
		addOperation(api.Admin, http.MethodPost, "sojourn/standby", "promote", c.promoteStandby)
	}
	if c.Keys != nil {
		addOperation(api.Admin, http.MethodGet, "sojourn/keys", "", c.listKeys)
		addOperation(api.Admin, http.MethodPost, "sojourn/keys", "rotate", c.rotateKeys)
	}
	if c.Logins != nil {
		addOperation(api.Reader, http.MethodGet, "sojourn/logins", "", c.listLogins)
		addOperation(api.Reader, http.MethodGet, "sojourn/figures", "", c.getLoginStats)
	}
	table := api.RouteTable{Endpoints: []api.Endpoint{c.serverInfoEndpoint()}}
	if c.Health != nil {
		table.Endpoints = append(table.Endpoints, healthEndpoint(c.Health))
	}
	if len(cluster.Operations) > 0 {
		table.Endpoints = append(table.Endpoints, cluster)
	}
	if c.Logins != nil {
		table.Endpoints = append(table.Endpoints, api.Endpoint{
			Name: "realm-config", Versions: []string{"1.0", "2.0", "3.0"}, LargeBody: true,
			Operations: []api.Operation{
				{Method: http.MethodGet, Path: "sojourn/logins", Access: api.Reader, Run: c.listLogins},
				{Method: http.MethodGet, Path: "sojourn/timeline", Access: api.Reader, Run: c.getTimeline},
				{Method: http.MethodGet, Path: "sojourn/figures", Access: api.Reader, Run: c.getLoginStats},
				{Method: http.MethodGet, Path: "sojourn/journeys/{name}/counts", Access: api.Reader, Run: c.getJourneyTraffic},
			},
		})
	}
	return table, nil
}
