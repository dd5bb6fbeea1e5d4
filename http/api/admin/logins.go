package admin

import (
	"context"
	"net/url"

	"sojourn/http/api"
	"sojourn/http/logbook"
	"sojourn/internal/amjson"
)

// Logins tells how the latest logins went, at all members that can be asked.
type Logins interface {
	Logins(ctx context.Context, q logbook.Query) ([]logbook.Login, error)
	Count(ctx context.Context, q logbook.Query, by logbook.By) ([]logbook.Count, error)
	// Figures are those of a realm and all below it.
	Figures(ctx context.Context, within string) (logbook.Figures, error)
}

// logins lists those that the query names, the latest first, or counts them by its parameter
// count. A request to a realm is told of that and of those below it.
func (c Cluster) logins(r *api.Request) error {
	given, err := url.ParseQuery(r.HTTP.URL.RawQuery)
	if err != nil {
		return api.BadRequest("The query string is malformed: check its URL encoding")
	}
	q, err := logbook.ParseQuery(given)
	if err != nil {
		return api.BadRequest(err.Error())
	}
	q.Within = string(r.Realm)
	leave, err := c.turns.take(r.Context(), r.By)
	if err != nil {
		return err
	}
	defer leave()
	r.Query = everything
	if by := given.Get("count"); by != "" {
		return c.count(r, q, by)
	}
	all, err := c.Logins.Logins(r.Context(), q)
	if err != nil {
		return err
	}
	return list(r, all)
}

func (c Cluster) count(r *api.Request, q logbook.Query, by string) error {
	kind, err := logbook.ParseBy(by)
	if err != nil {
		return api.BadRequest(err.Error())
	}
	all, err := c.Logins.Count(r.Context(), q, kind)
	if err != nil {
		return err
	}
	return list(r, all)
}

// figures say how the last hour was, in the realm that is asked and those below it.
func (c Cluster) figures(r *api.Request) error {
	f, err := c.Logins.Figures(r.Context(), string(r.Realm))
	if err != nil {
		return err
	}
	body, err := amjson.Marshal(f)
	if err != nil {
		return err
	}
	return r.Answer(body)
}
