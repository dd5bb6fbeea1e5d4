package effect

import (
	"bytes"
	"compress/flate"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"sojourn/actors/script"
	"sojourn/cts/token"
)

// replayLog holds everything that a deterministic replay of a script needs: the start time, the
// random seed and the results of its calls, in order. It is saved in the store before and after
// each HTTP request and each call with side effects.
type replayLog struct {
	Now   time.Time      `json:"now"`
	Seed  [32]byte       `json:"seed"`
	Calls []recordedCall `json:"calls"`
}

// recordedCall is one host call in a replayLog. If Done is false, the call was started but its
// outcome is unknown.
type recordedCall struct {
	Op        string            `json:"what"`
	ArgsHash  [16]byte          `json:"about"` // detects a replay that passes different arguments
	Done      bool              `json:"done,omitempty"`
	Value     json.RawMessage   `json:"value,omitempty"`
	Exception *script.Exception `json:"thrown,omitempty"`
}

// errReplayStored means that the store holds a replay log from another run of the same step. The
// script must restart with that log.
var errReplayStored = errors.New("the script was run before")

func hashArguments(arguments any) ([16]byte, error) {
	encoded, err := json.Marshal(arguments)
	sum := sha256.Sum256(encoded)
	return [16]byte(sum[:16]), err
}

// saveReplayLog stores the script's calls and their results, compressed and encrypted, so that a
// retried step can replay them. The write is a compare-and-set. If another run of the step has
// written its log first, saveReplayLog loads that log instead and returns errReplayStored.
func (h *scriptHost) saveReplayLog(ctx context.Context) error {
	if h.inMemoryOnly {
		return nil
	}
	id := token.ID(h.invocation.idempotencyKey("script"))
	var compressed bytes.Buffer
	w, err := flate.NewWriter(&compressed, flate.BestSpeed)
	if err != nil {
		return err
	}
	if err := errors.Join(json.NewEncoder(w).Encode(h.replayLog), w.Close()); err != nil {
		return fmt.Errorf("encode the script's call record: %w", err)
	}
	body, err := h.scripts.sealer.Seal(token.Script, id, compressed.Bytes())
	if err != nil {
		return err
	}
	if len(body) > token.MaxBodyBytes {
		return h.scriptError(fmt.Sprintf("the results of earlier calls must be stored before a call with side effects, but exceed %d KiB: request less data", token.MaxBodyBytes>>10))
	}
	expires := h.invocation.Expires.Add(idempotencyKeyMargin)
	if now := h.scripts.config.Now(); !expires.After(now) {
		expires = now.Add(time.Hour)
	}
	now, won, err := h.scripts.config.Tokens.PutToken(ctx, token.Put{Kind: token.Script, ID: id, Seq: h.seq, Expires: expires, Body: body})
	if err != nil {
		return err
	}
	if h.seq = now.Seq; won {
		return nil
	}
	if err := h.loadReplayLog(now); err != nil {
		return fmt.Errorf("decode the script's call record: %w", err)
	}
	return errReplayStored
}

// loadReplayLog replaces the in-memory log of the script's calls and results with the log that is
// stored in the token t.
func (h *scriptHost) loadReplayLog(t token.Token) error {
	compressed, err := h.scripts.sealer.Open(t)
	if err != nil {
		return err
	}
	var stored replayLog
	if err := json.NewDecoder(io.LimitReader(flate.NewReader(bytes.NewReader(compressed)), maxReplayLogBytes)).Decode(&stored); err != nil {
		return err
	}
	h.replayLog = stored
	return nil
}

// maxReplayLogBytes limits the decompressed size of a stored replay log. Real logs that fit in a
// token are far smaller.
const maxReplayLogBytes = 64 << 20
