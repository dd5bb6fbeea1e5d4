package admin

import (
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"strconv"

	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/http/changelog"
	"sojourn/http/journeyhistory"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// journeyOperations returns the operations on whole journeys and their versions, which PingAM does not have.
func (c Config) journeyOperations() []api.Operation {
	const path = "sojourn/journeys/{name}"
	return []api.Operation{
		{Method: "GET", Path: path, Run: c.withHistory(c.getJourney)},
		{Method: "PUT", Path: path, Run: c.withHistory(c.putJourney)},
		{Method: "DELETE", Path: path, Run: c.withHistory(c.deleteJourney)},
		{Method: "POST", Path: path + "/preview", Action: "import", Run: c.withHistory(c.previewJourney)},
		{Method: "GET", Path: path + "/preview/deletion", Run: c.withHistory(c.previewJourneyDeletion)},
		{Method: "POST", Path: path, Action: "rollback", Run: c.withHistory(c.rollBackJourney)},
		{Method: "GET", Path: path + "/versions", Run: c.withHistory(listJourneyVersions)},
		{Method: "GET", Path: path + "/versions/{version}", Run: c.withHistory(c.getJourneyVersion)},
		{Method: "GET", Path: path + "/difference", Run: c.withHistory(compareJourneyVersions)},
	}
}

// withHistory returns an operation that calls run with the realm's history and the journey's name.
func (c Config) withHistory(run func(r *api.Request, h *journeyhistory.History, name string) error) func(*api.Request) error {
	return func(r *api.Request) error {
		err := c.Service.ReadJourneys(r.Context(), r.Realm, func(h *journeyhistory.History) error { return run(r, h, journeyName(r)) })
		if unavailable, ok := errors.AsType[*journeyhistory.VersionError](err); ok {
			return api.Error{Status: http.StatusConflict, Message: "The journey's " + api.ShortenTo(unavailable.Error(), api.MaxDetailBytes)}
		}
		return err
	}
}

// getJourney responds with a journey, its nodes and its scripts in the format that putJourney accepts, and
// with their revision as the ETag.
func (c Config) getJourney(r *api.Request, h *journeyhistory.History, name string) error {
	j, revision := h.Journey(name)
	if revision == "" {
		return realm.ErrNoDocument
	}
	j.Nodes = maps.Clone(j.Nodes)
	for id, n := range j.Nodes {
		disclosed, err := c.discloseNode(r, n)
		if err != nil {
			return err
		}
		j.Nodes[id] = disclosed
	}
	body, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, c.NodeTypes)
	if err != nil {
		return err
	}
	return api.WriteResource(r, body, revision)
}

func listJourneyVersions(r *api.Request, h *journeyhistory.History, name string) error {
	versions, err := h.Versions(name)
	if err != nil {
		return err
	}
	bodies := make([][]byte, len(versions))
	for i, v := range versions {
		if bodies[i], err = amjson.Marshal(v); err != nil {
			return err
		}
	}
	return api.WriteResults(r, bodies)
}

// getJourneyVersion responds with a retained version of a journey, in the format of getJourney.
func (c Config) getJourneyVersion(r *api.Request, h *journeyhistory.History, name string) error {
	number, err := strconv.Atoi(r.Path[4])
	if err != nil || number < 1 {
		return api.BadRequest("The path must end with a version number, starting at 1")
	}
	j, err := h.JourneyAt(name, number)
	if err != nil {
		return err
	}
	body, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, c.NodeTypes)
	if err != nil {
		return err
	}
	return r.WriteOK(body)
}

func compareJourneyVersions(r *api.Request, h *journeyhistory.History, name string) error {
	from, err := parseVersionParameter(r, "from")
	if err != nil {
		return err
	}
	to, err := parseVersionParameter(r, "to")
	if err != nil {
		return err
	}
	difference, err := h.Compare(name, from, to)
	if err != nil {
		return err
	}
	return api.WriteJSON(r, difference)
}

// parseVersionParameter returns the version number in a query parameter, or zero if it is absent.
func parseVersionParameter(r *api.Request, name string) (int, error) {
	if r.Query.Get(name) == "" {
		return 0, nil
	}
	number, err := strconv.Atoi(r.Query.Get(name))
	if err != nil || number < 1 {
		return 0, api.BadRequest("The parameter " + name + " must be a version number, starting at 1")
	}
	return number, nil
}

// rollBackJourney publishes the content of an earlier version as a new version.
func (c Config) rollBackJourney(r *api.Request, h *journeyhistory.History, name string) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	var request changelog.RollbackRequest
	if json.Unmarshal(body, &request) != nil || request.Version < 1 {
		return api.BadRequest(`The body must specify the version to restore, as in {"version":3}`)
	}
	if err := c.Service.Writable(realm.KindTree); err != nil {
		return err
	}
	j, secretWarnings, err := h.Restore(name, request.Version)
	if err != nil {
		return err
	}
	for id, s := range j.Scripts {
		setAuthorAttributes(r, &s, h.Script(id))
		j.Scripts[id] = s
	}
	p, err := c.preparePublication(r, h, j, publishOptions{note: request.Note, force: request.Force, keepAccess: request.KeepAccess, dryRun: request.DryRun})
	if err != nil {
		return err
	}
	p.RestoredFrom, p.warnings = request.Version, append(secretWarnings, p.warnings...)
	result, err := c.publish(r, p)
	if err != nil {
		return err
	}
	return api.WriteJSON(r, p.describe(result))
}
