package admin

import (
	"context"
	"net/url"

	"sojourn/http/api"
	"sojourn/http/logbook"
	"sojourn/internal/amjson"
	"sojourn/internal/users/identity"
)

// Logins queries the history of recent logins on all reachable members.
type Logins interface {
	Logins(ctx context.Context, q logbook.Query) ([]logbook.Login, error)
	// Timeline also returns the events that are not logins.
	Timeline(ctx context.Context, q logbook.Query) ([]logbook.Event, error)
	Count(ctx context.Context, q logbook.Query, groupBy logbook.By) ([]logbook.Count, error)
	// Figures returns the login statistics of a realm and its subrealms.
	Figures(ctx context.Context, within string) (logbook.Figures, error)
}

// listLogins responds with the recent logins that match the query parameters, newest first. With
// the count parameter, it responds with grouped counts instead. The results cover the request's
// realm and its subrealms.
func (c Cluster) listLogins(r *api.Request) error {
	params, err := url.ParseQuery(r.HTTP.URL.RawQuery)
	if err != nil {
		return api.BadRequest("The query string is malformed: check its URL encoding")
	}
	q, release, err := c.beginQuery(r, params)
	if err != nil {
		return err
	}
	defer release()
	if groupBy := params.Get("count"); groupBy != "" {
		return c.countLogins(r, q, groupBy)
	}
	all, err := c.Logins.Logins(r.Context(), q)
	if err != nil {
		return err
	}
	return writeItems(r, all)
}

// getTimeline responds with the latest events of the user whom the parameter "user" names.
func (c Cluster) getTimeline(r *api.Request) error {
	if r.Query.Get("user") == "" {
		return api.BadRequest("The parameter user is required")
	}
	q, release, err := c.beginQuery(r, url.Values{"realm": {string(r.Realm)}, "user": {r.Query.Get("user")}, "limit": {r.Query.Get("limit")}})
	if err != nil {
		return err
	}
	defer release()
	events, err := c.Logins.Timeline(r.Context(), q)
	if err != nil {
		return err
	}
	// A failed login is recorded under what the user has typed. The timeline must also work without the account.
	user, _ := c.User(r.Context(), r.Realm, q.User)
	if address := user.FirstValue(identity.AttributeEmail); identity.MayBeEmail(address) && user.EmailVerified(address) && !identity.SameName(address, q.User) {
		q.User = address
		byAddress, err := c.Logins.Logins(r.Context(), q)
		if err != nil {
			return err
		}
		events = logbook.Timeline(byAddress, events, q.Limit)
	}
	return writeItems(r, events)
}

// beginQuery parses a search within the request's realm, and waits for the caller's turn, which release ends.
func (c Cluster) beginQuery(r *api.Request, params url.Values) (q logbook.Query, release func(), err error) {
	if q, err = logbook.ParseQuery(params); err != nil {
		return q, nil, api.BadRequest(err.Error())
	}
	q.Within = string(r.Realm)
	created, err := c.RealmCreated(r.Context(), r.Realm)
	if err != nil {
		return q, nil, err
	}
	if q.Since.Before(created) { // earlier records belong to a deleted realm of the same name
		q.Since = created
	}
	r.Query = matchAllQuery
	release, err = c.limiter.acquire(r.Context(), r.CallerID)
	return q, release, err
}

// countLogins responds with the number of logins that match q, grouped by a field such as "journey"
// or "user".
func (c Cluster) countLogins(r *api.Request, q logbook.Query, groupBy string) error {
	kind, err := logbook.ParseBy(groupBy)
	if err != nil {
		return api.BadRequest(err.Error())
	}
	all, err := c.Logins.Count(r.Context(), q, kind)
	if err != nil {
		return err
	}
	return writeItems(r, all)
}

// getLoginStats responds with the last hour's login statistics for the request's realm and its
// subrealms.
func (c Cluster) getLoginStats(r *api.Request) error {
	stats, err := c.Logins.Figures(r.Context(), string(r.Realm))
	if err != nil {
		return err
	}
	c.ignoreReplacedVersions(r, stats.Health)
	body, err := amjson.Marshal(stats)
	if err != nil {
		return err
	}
	return r.WriteOK(body)
}

// getJourneyTraffic responds with the counts of the journey that the path names. A journey that does not
// exist has no counts, unless it was deleted after they were recorded.
func (c Cluster) getJourneyTraffic(r *api.Request) error {
	params := r.HTTP.URL.Query()
	q, err := logbook.ParseQuery(url.Values{"since": params["since"], "version": params["version"], "application": params["application"]})
	if err != nil {
		return api.BadRequest(err.Error())
	}
	traffic, err := c.Traffic(r.Context(), logbook.TrafficQuery{
		Realm: string(r.Realm), Journey: r.Path[2], Since: q.Since, Segment: logbook.Segment{Version: q.Version, Application: q.Application},
	})
	if err != nil {
		return err
	}
	body, err := amjson.Marshal(traffic)
	if err != nil {
		return err
	}
	return r.WriteOK(body)
}
