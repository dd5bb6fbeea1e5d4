package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/job"
	"sojourn/cts/record"
	"sojourn/cts/token"
	"sojourn/http/api"
	"sojourn/http/changelog"
	"sojourn/internal/realm"
)

// keyRotationKind is the job that finishes a key rotation whose request was interrupted.
const keyRotationKind job.Kind = "key-rotation"

// keyRotationDelay gives the request time to finish, so that its job generates no needless private keys.
const keyRotationDelay = 5 * time.Second

// queueKeyRotation implements keysConfig.QueueRotation. Concurrent, equal rotations share one job.
func (d *Daemon) queueKeyRotation(ctx context.Context, planned []rotation) error {
	payload, err := json.Marshal(planned)
	if err != nil {
		return err
	}
	put, err := d.jobs.Prepare(job.Job{
		ID: d.jobs.IDOf(payload), Kind: keyRotationKind, Realm: realm.Root, Payload: payload, NextAttempt: d.clock.Now().Add(keyRotationDelay).UTC(),
	})
	if err != nil {
		return err
	}
	var objects []changelog.Object
	for _, r := range planned {
		objects = append(objects, describeValue(string(realm.KindKeys), string(r.Purpose), changelog.Modified, "oldKeyValidFor", "", r.AcceptFor.String()))
	}
	_, err = d.store.Commit(ctx, record.Transaction{Jobs: []token.Put{put}, Attached: d.changes.NewEntries(actorOrigin(ctx, account.Actor{}), realm.Root, objects)})
	return err
}

func (d *Daemon) finishKeyRotation(ctx context.Context, j job.Job) error {
	var planned []rotation
	if err := json.Unmarshal(j.Payload, &planned); err != nil {
		return job.Permanent(err)
	}
	_, err := d.keys.finishRotation(ctx, planned)
	if _, isFull := errors.AsType[*api.ConflictError](err); isFull {
		return job.Permanent(err)
	}
	return err
}
