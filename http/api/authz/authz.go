// Package authz serves the evaluation of authorization policies, with which applications and gateways ask what a user
// may do. Package admin serves the policies themselves.
package authz

import (
	"context"
	"errors"
	"maps"
	"math"
	"net/http"
	"slices"

	"sojourn/actors/access"
	"sojourn/actors/transaction"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/policy"
	"sojourn/internal/urlmatch"
)

// Transactions stores the transactions that policies demand, as effect.Transactions does.
type Transactions interface {
	InitiateForResource(ctx context.Context, sess *session.Session, journey, resource string) (transaction.ID, error)
	// ApprovedJourney returns "" unless the transaction approves the access and is unused.
	ApprovedJourney(ctx context.Context, id transaction.ID, sess *session.Session, resource string) (string, error)
	// Use returns true to only one caller in the cluster.
	Use(ctx context.Context, id transaction.ID, sess *session.Session, resource string) (bool, error)
}

// Config holds the dependencies of the evaluation. All fields are required.
type Config struct {
	Policies     access.Policies
	User         access.Lookup
	Transactions Transactions
	// EndSession ends a session that a policy finds too old.
	EndSession func(*api.Request, session.Session) error
}

// Mount implements api.Module.
func (c Config) Mount() (api.RouteTable, error) {
	if c.Policies == nil || c.User == nil || c.Transactions == nil || c.EndSession == nil {
		return api.RouteTable{}, errors.New("authz: every field is required")
	}
	return api.RouteTable{Endpoints: []api.Endpoint{{Name: "policies", Versions: api.PolicyVersions(), Operations: []api.Operation{
		{Method: "POST", Action: "evaluate", Access: api.Agent, Run: c.evaluate},
	}}}}, nil
}

// decision is the response for one resource.
type decision struct {
	Resource   string              `json:"resource"`
	Actions    map[string]bool     `json:"actions"`
	Attributes map[string][]string `json:"attributes"`
	Advices    map[string][]string `json:"advices"`
	// TTL is the Unix time in milliseconds until which the caller may cache the decision.
	TTL int64 `json:"ttl"`
}

// evaluation is one request with its policy set.
type evaluation struct {
	Config

	set          *policy.Set
	request      policy.Request
	subject      *session.Session // nil if the subject has no session
	transactions []transaction.ID
}

func (c Config) evaluate(r *api.Request) error {
	body, err := readRequest(r)
	if err != nil {
		return err
	}
	resources := make([]urlmatch.Resource, len(body.Resources))
	for i, text := range body.Resources {
		if resources[i], err = urlmatch.Parse(text); err != nil {
			return api.InvalidAttribute("resources", err.Error())
		}
	}
	e := evaluation{Config: c, transactions: body.transactionIDs()}
	e.set, err = c.Policies.PolicySet(r.Context(), r.Realm, body.Application)
	if errors.Is(err, policy.ErrNoSet) {
		return api.Error{Status: http.StatusNotFound, Message: "The policy set " + api.Shorten(body.Application) + " does not exist"}
	} else if err != nil {
		return err
	}
	if err := e.describeSubject(r, body); err != nil {
		return err
	}
	decisions := make([]decision, len(resources))
	endsSession := false
	for i, resource := range resources {
		d, err := e.decide(r.Context(), body.Resources[i], resource)
		if err != nil {
			return err
		}
		endsSession = endsSession || d.EndsSession()
		if decisions[i], err = e.respond(r.Context(), body.Resources[i], d); err != nil {
			return err
		}
	}
	if endsSession {
		if err := c.EndSession(r, *e.subject); err != nil {
			return err
		}
	}
	return api.WriteJSON(r, decisions)
}

// decide evaluates one resource, and uses up the approved transactions on which the result rests.
func (e *evaluation) decide(ctx context.Context, text string, resource urlmatch.Resource) (policy.Decision, error) {
	unapproved := e.set.Evaluate(&e.request, resource)
	if e.subject == nil || !slices.ContainsFunc(unapproved.Advices, isTransaction) {
		return unapproved, nil
	}
	request := e.request
	byJourney := map[string]transaction.ID{}
	for _, id := range e.transactions {
		journey, err := e.Transactions.ApprovedJourney(ctx, id, e.subject, text)
		if err != nil {
			return unapproved, err
		}
		byJourney[journey] = id
		request.Approvals = append(request.Approvals, journey)
	}
	d := e.set.Evaluate(&request, resource)
	for _, journey := range d.Approvals {
		if won, err := e.Transactions.Use(ctx, byJourney[journey], e.subject, text); !won {
			return unapproved, err
		}
	}
	return d, nil
}

func isTransaction(a policy.Advice) bool { return a.Name == policy.TransactionAdvice }

// respond converts a decision, and starts the first transaction that it demands, because a login approves only one.
func (e *evaluation) respond(ctx context.Context, resource string, d policy.Decision) (decision, error) {
	response := decision{Resource: resource, Actions: map[string]bool{}, Attributes: map[string][]string{}, Advices: map[string][]string{}, TTL: math.MaxInt64}
	maps.Copy(response.Actions, d.Actions)
	maps.Copy(response.Attributes, d.Attributes)
	switch {
	case len(d.Approvals) > 0 || slices.ContainsFunc(d.Advices, isTransaction):
		response.TTL = 0
	case !d.Expires.IsZero():
		response.TTL = d.Expires.UnixMilli()
	}
	for _, advice := range d.Advices {
		if isTransaction(advice) {
			if e.subject == nil || e.subject.Principal.Realm != e.request.Realm || response.Advices[advice.Name] != nil {
				continue
			}
			id, err := e.Transactions.InitiateForResource(ctx, e.subject, advice.Value, resource)
			if err != nil {
				return response, err
			}
			advice.Value = id.String()
		}
		response.Advices[advice.Name] = append(response.Advices[advice.Name], advice.Value)
	}
	return response, nil
}
