package admin

import (
	"context"
	"encoding/hex"
	"errors"
	"net/http"

	"sojourn/cts/job"
	"sojourn/cts/token"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// Jobs lists and retries the jobs of the replicated queue for which include returns true.
type Jobs interface {
	List(ctx context.Context, include func(job.Job) bool) ([]job.Job, error)
	Retry(ctx context.Context, id token.ID, include func(job.Job) bool) error
}

// maxListedJobs limits the response of listJobs.
const maxListedJobs = 1000

func (c Config) jobOperations() []api.Operation {
	const path = "sojourn/jobs"
	return []api.Operation{
		{Method: "GET", Path: path, Run: c.listJobs},
		{Method: "POST", Path: path + "/{id}", Action: "retry", Run: c.retryJob},
	}
}

// isJobOf selects the jobs that the administrators of a realm may see. Those of the top-level realm see
// all jobs.
func isJobOf(name realm.Name) func(job.Job) bool {
	return func(j job.Job) bool { return name == realm.Root || j.Realm.Key() == name.Key() }
}

func (c Config) listJobs(r *api.Request) error {
	jobs, err := c.Jobs.List(r.Context(), isJobOf(r.Realm))
	if err != nil {
		return err
	}
	items := make([]wire.Job, min(len(jobs), maxListedJobs))
	for i, j := range jobs[:len(items)] {
		items[i] = wire.Job{
			ID:          hex.EncodeToString(j.ID[:]),
			Kind:        string(j.Kind),
			Realm:       string(j.Realm),
			State:       string(j.State),
			Subject:     j.Subject,
			Destination: j.Destination,
			Created:     j.Created,
			Attempts:    j.Attempts,
			Error:       j.Error,
			NextAttempt: j.NextAttempt,
			Retryable:   !j.IsExpired(r.Now),
		}
	}
	return writeItems(r, items)
}

func (c Config) retryJob(r *api.Request) error {
	id, err := hex.DecodeString(api.ResourceName(r))
	if err != nil || len(id) != len(token.ID{}) {
		return api.NotFound(api.ResourceName(r))
	}
	switch err := c.Jobs.Retry(r.Context(), token.ID(id), isJobOf(r.Realm)); {
	case errors.Is(err, token.ErrNotFound):
		return api.NotFound(api.ResourceName(r))
	case errors.Is(err, job.ErrExpired):
		return api.Error{Status: http.StatusConflict, Message: "The job has expired, so it cannot be retried: repeat the action that caused it"}
	case err != nil:
		return err
	}
	return api.WriteSuccess(r)
}
