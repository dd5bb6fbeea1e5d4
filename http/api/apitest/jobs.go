package apitest

import (
	"context"

	"sojourn/cts/job"
	"sojourn/cts/token"
)

// noJobs is an admin.Jobs with an empty queue.
type noJobs struct{}

func (noJobs) List(context.Context, func(job.Job) bool) ([]job.Job, error) { return nil, nil }

func (noJobs) Retry(context.Context, token.ID, func(job.Job) bool) error { return token.ErrNotFound }
