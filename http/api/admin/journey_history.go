package admin

import (
	"cmp"
	"errors"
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
		{Method: "GET", Path: "sojourn/journeys", Run: c.getJourneyIndex},
		{Method: "GET", Path: path, Run: c.getJourney},
		{Method: "PUT", Path: path, Run: c.withJourneys(putJourney)},
		{Method: "DELETE", Path: path, Run: c.withJourneys(deleteJourney)},
		{Method: "POST", Path: path + "/preview", Action: "import", Run: c.withJourneys(previewJourney)},
		{Method: "GET", Path: path + "/preview/deletion", Run: c.withJourneys(previewJourneyDeletion)},
		{Method: "POST", Path: path, Action: "rollback", Run: c.withJourneys(rollBackJourney)},
		{Method: "GET", Path: path + "/versions", Run: c.listJourneyVersions},
		{Method: "GET", Path: path + "/versions/{version}", Run: c.getJourneyVersion},
		{Method: "GET", Path: path + "/difference", Run: c.compareJourneyVersions},
	}
}

// readHistory returns what read finds in the history of the request's realm.
func readHistory[T any](c Config, r *api.Request, read func(*journeyhistory.History) (T, error)) (found T, err error) {
	err = c.Service.ReadJourneys(r.Context(), r.Realm, func(h *journeyhistory.History) (err error) {
		found, err = read(h)
		return err
	})
	return found, explainVersionError(err)
}

func explainVersionError(err error) error {
	if unavailable, ok := errors.AsType[*journeyhistory.VersionError](err); ok {
		return api.Error{Status: http.StatusConflict, Message: "The journey's " + api.ShortenTo(unavailable.Error(), api.MaxDetailBytes)}
	}
	return err
}

// getJourney responds with a journey, its nodes and its scripts in the format that putJourney accepts, and
// with their revision as the ETag. With derived=true, it also finds a journey that the realm does not store.
func (c Config) getJourney(r *api.Request) error {
	var revision string
	j, err := readHistory(c, r, func(h *journeyhistory.History) (j tree.Journey, _ error) {
		if r.Query.Get("derived") == "true" {
			j, revision = h.EffectiveJourney(c.SignIn.Derived(r.Settings.SignIn), journeyName(r))
		} else {
			j, revision = h.Journey(journeyName(r))
		}
		return j, nil
	})
	if err != nil || revision == "" {
		return cmp.Or(err, realm.ErrNoDocument)
	}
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

func (c Config) listJourneyVersions(r *api.Request) error {
	versions, err := readHistory(c, r, func(h *journeyhistory.History) ([]changelog.JourneyVersion, error) { return h.Versions(journeyName(r)) })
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
func (c Config) getJourneyVersion(r *api.Request) error {
	number, err := strconv.Atoi(r.Path[4])
	if err != nil || number < 1 {
		return api.BadRequest("The path must end with a version number, starting at 1")
	}
	j, err := readHistory(c, r, func(h *journeyhistory.History) (tree.Journey, error) { return h.JourneyAt(journeyName(r), number) })
	if err != nil {
		return err
	}
	body, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, c.NodeTypes)
	if err != nil {
		return err
	}
	return r.WriteOK(body)
}

func (c Config) compareJourneyVersions(r *api.Request) error {
	from, err := parseVersionParameter(r, "from")
	if err != nil {
		return err
	}
	to, err := parseVersionParameter(r, "to")
	if err != nil {
		return err
	}
	difference, err := readHistory(c, r, func(h *journeyhistory.History) (changelog.JourneyDifference, error) {
		return h.Compare(journeyName(r), from, to)
	})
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
