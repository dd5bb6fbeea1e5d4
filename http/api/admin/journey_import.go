package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"

	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/http/changelog"
	"sojourn/http/service/journeys"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// withJourneys returns an operation that calls run with the journeys service for the request's realm and caller.
func (c Config) withJourneys(run func(*api.Request, *journeys.Service) error) func(*api.Request) error {
	return func(r *api.Request) error {
		s, err := c.newJourneysService(r, r.Realm)
		if err != nil {
			return err
		}
		return run(r, s)
	}
}

func (c Config) newJourneysService(r *api.Request, name realm.Name) (*journeys.Service, error) {
	s := &journeys.Service{
		Config: c.Service, Realm: name, ReadSettings: r.RealmSettings, Log: r.Logger(), ListUsers: c.Users.Identities, Derived: c.SignIn.Derived,
		CallerIsMember: callerBelongsTo(r, name), RequireRecentLogin: r.RequireRecentLogin,
		SetAuthor: func(s *tree.Script, previous tree.Script) { setAuthorAttributes(r, s, previous) },
		CheckScripts: func(log *slog.Logger, scripts ...tree.Script) ([]string, error) {
			return c.checkScripts(r.Context(), name, log, scripts...)
		},
	}
	if !s.CallerIsMember {
		return s, nil
	}
	caller, err := r.CallerSession()
	s.SessionJourneys = caller.Trees
	return s, err
}

// putJourney atomically imports a journey in the export format of the frodo tool. With force=true, it is stored
// even if it has errors, as in PingAM. If-Match refers to the ETag of getJourney.
func putJourney(r *api.Request, s *journeys.Service) error {
	j, options, err := parseJourney(r)
	if err != nil {
		return err
	}
	result, err := s.Publish(r.Context(), j, options)
	if err != nil {
		return explainJourneyError(err)
	}
	status := http.StatusOK
	if result.Created {
		status = http.StatusCreated
	}
	api.SetETag(r, result.Revision)
	resp := struct {
		ID string `json:"_id"`
		changelog.Publication
	}{ID: j.Tree.Name, Publication: result.Publication}
	if r.Buf, err = amjson.Marshal(resp); err != nil {
		return err
	}
	r.Write(status, r.Buf)
	return nil
}

// previewJourney responds with the effect that putJourney would have. It is not a parameter of putJourney, because
// earlier releases would ignore that and store the journey.
func previewJourney(r *api.Request, s *journeys.Service) error {
	j, options, err := parseJourney(r)
	if err != nil {
		return err
	}
	result, err := s.Preview(r.Context(), j, options)
	if err != nil {
		return explainJourneyError(err)
	}
	return api.WriteJSON(r, result.Preview)
}

// parseJourney returns the journey in the request's body, and how to store it.
func parseJourney(r *api.Request) (j tree.Journey, o journeys.Options, err error) {
	body, err := r.Body()
	if err != nil {
		return j, o, err
	}
	j, err = tree.DecodeJourney(body)
	switch {
	case errors.Is(err, tree.ErrNotOneJourney), err == nil && j.Tree.Name != journeyName(r):
		return j, o, api.BadRequest("The body must contain only the journey named in the path")
	case err != nil:
		return j, o, api.BadRequest(api.ShortenTo(err.Error(), api.MaxDetailBytes))
	}
	isSet := func(parameter string) bool { return r.Query.Get(parameter) == "true" }
	o = journeys.Options{Note: r.Query.Get("note"), DiscardDraft: r.Query.Get("discardDraft"), Force: isSet("force"), Prune: isSet("prune"), KeepAccess: isSet("keepAccess")}
	o.Precondition, err = api.ParsePrecondition(r)
	return j, o, err
}

func rollBackJourney(r *api.Request, s *journeys.Service) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	var request changelog.RollbackRequest
	if json.Unmarshal(body, &request) != nil || request.Version < 1 {
		return api.BadRequest(`The body must specify the version to restore, as in {"version":3}`)
	}
	options := journeys.Options{Note: request.Note, Force: request.Force, KeepAccess: request.KeepAccess, DryRun: request.DryRun}
	if options.Precondition, err = api.ParsePrecondition(r); err != nil {
		return err
	}
	result, err := s.RollBack(r.Context(), journeyName(r), request.Version, options)
	if err != nil {
		return explainJourneyError(err)
	}
	return api.WriteJSON(r, result.Publication)
}

func deleteJourney(r *api.Request, s *journeys.Service) error {
	precondition, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	if _, err := s.Delete(r.Context(), journeyName(r), journeys.Options{Precondition: precondition, DiscardDraft: r.Query.Get("discardDraft")}); err != nil {
		return err
	}
	return api.WriteSuccess(r)
}

// previewJourneyDeletion responds with how deleting a journey would affect administrators.
func previewJourneyDeletion(r *api.Request, s *journeys.Service) error {
	result, err := s.Delete(r.Context(), journeyName(r), journeys.Options{DryRun: true})
	if err != nil {
		return err
	}
	return api.WriteJSON(r, result.Lockout)
}

// explainJourneyError converts the reasons why a journey cannot be stored to HTTP errors.
func explainJourneyError(err error) error {
	if invalid, ok := errors.AsType[*journeys.InvalidError](err); ok {
		message := api.ShortenTo(invalid.Reason, api.MaxDetailBytes)
		if invalid.More > 0 {
			message += fmt.Sprintf(" (and %d more)", invalid.More)
		}
		return api.BadRequest(message)
	}
	if lockout, ok := errors.AsType[*journeys.LockoutError](err); ok {
		return api.Error{Status: http.StatusUnprocessableEntity, Message: "The change would lock administrators out: " + api.ShortenTo(lockout.Problem, api.MaxDetailBytes)}
	}
	if errors.Is(err, realm.ErrConflict) {
		return api.Error{Status: http.StatusPreconditionFailed, Message: "The journey was not stored, because it or one of its nodes or scripts has changed: read it again and repeat your change"}
	}
	return explainVersionError(err)
}
