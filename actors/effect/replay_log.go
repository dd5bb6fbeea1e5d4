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

// recorded is what a script that is run again has to find: its time, its chance and what its
// calls brought, in their order. The store has it as of before and after each call that is
// kept: those to other servers, and those that change something.
type recorded struct {
	Now   time.Time `json:"now"`
	Seed  [32]byte  `json:"seed"`
	Calls []call    `json:"calls"`
}

// call is one that a script has made. One that is not Done was begun, and nobody knows what
// came of it.
type call struct {
	What   string          `json:"what"`
	About  [16]byte        `json:"about"` // a hash of its arguments
	Done   bool            `json:"done,omitempty"`
	Value  json.RawMessage `json:"value,omitempty"`
	Thrown *script.Thrown  `json:"thrown,omitempty"`
}

// errAgain says that this very step was run before, and its script has to begin again with
// the record of then.
var errAgain = errors.New("the script was run before")

func about(arguments any) ([16]byte, error) {
	text, err := json.Marshal(arguments)
	sum := sha256.Sum256(text)
	return [16]byte(sum[:16]), err
}

// keep puts the record into the store. It is errAgain where there is one of an earlier run.
func (v *visit) keep(ctx context.Context) error {
	if v.brief {
		return nil
	}
	id := token.ID(v.once.mark("script"))
	var packed bytes.Buffer
	w, err := flate.NewWriter(&packed, flate.BestSpeed)
	if err != nil {
		return err
	}
	if err := errors.Join(json.NewEncoder(w).Encode(v.record), w.Close()); err != nil {
		return fmt.Errorf("encode the script's call record: %w", err)
	}
	body, err := v.scripts.sealer.Seal(token.Script, id, packed.Bytes())
	if err != nil {
		return err
	}
	if len(body) > token.MaxBodyBytes {
		return v.fault(fmt.Sprintf("the results of earlier calls must be stored before a call with side effects, but exceed %d KiB: request less data", token.MaxBodyBytes>>10))
	}
	expires := v.once.Until.Add(rememberFor)
	if now := v.scripts.config.Now(); !expires.After(now) {
		expires = now.Add(time.Hour)
	}
	now, won, err := v.scripts.config.Tokens.PutToken(ctx, token.Put{Kind: token.Script, ID: id, Seq: v.seq, Expires: expires, Body: body})
	if err != nil {
		return err
	}
	if v.seq = now.Seq; won {
		return nil
	}
	if err := v.open(now); err != nil {
		return fmt.Errorf("decode the script's call record: %w", err)
	}
	return errAgain
}

func (v *visit) open(t token.Token) error {
	packed, err := v.scripts.sealer.Open(t)
	if err != nil {
		return err
	}
	var earlier recorded
	if err := json.NewDecoder(io.LimitReader(flate.NewReader(bytes.NewReader(packed)), maxRecord)).Decode(&earlier); err != nil {
		return err
	}
	v.record = earlier
	return nil
}

// maxRecord bounds a record when it is read, far above what packs into a token.
const maxRecord = 64 << 20
