package transaction

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"

	"sojourn/internal/realm"
)

// ErrUpdatesTooLarge means that a transaction's updates would exceed MaxDataBytes.
var ErrUpdatesTooLarge = fmt.Errorf("the transaction's data would exceed %d bytes", MaxDataBytes)

// AddUpdates returns the transaction with updates merged into those that its approval login has
// reported so far. A completed transaction accepts none.
func (t Transaction) AddUpdates(updates map[string]any) (Transaction, error) {
	if t.State == Completed {
		return t, ErrUnknown
	}
	merged := map[string]any{}
	maps.Copy(merged, t.Updates)
	maps.Copy(merged, updates)
	if encoded, err := json.Marshal(merged); err != nil || len(encoded) > MaxDataBytes {
		return t, ErrUpdatesTooLarge
	}
	t.Updates = merged
	return t, nil
}

// StartURL returns base with the query parameters that start the transaction's approval login.
func (id ID) StartURL(base string, r realm.Name) (string, error) {
	u, err := url.Parse(base)
	if err != nil {
		return "", errors.New("the login page is not a valid URL")
	}
	query := u.Query()
	query.Set("realm", string(r))
	query.Set("authIndexType", "transaction")
	query.Set("authIndexValue", id.String())
	u.RawQuery = query.Encode()
	return u.String(), nil
}
