package journey

import (
	"maps"
	"slices"

	"sojourn/actors/node"
)

// KeyInitialState is the key in Transaction.Data under which a Backchannel Initialize node passes the
// values with which the approval login's shared state starts. The values are stored in Data because the
// message between cluster members has no other field for them.
const KeyInitialState = "sojournInitialState"

// applyData copies the transaction's data into the state of its approval login.
func (tx *Transaction) applyData(values *node.State) {
	initial, fromNode := tx.Data[KeyInitialState].(map[string]any)
	if tx.Data != nil && !fromNode {
		values.PutShared(KeyTransactionData, tx.Data)
	}
	for _, key := range slices.Sorted(maps.Keys(initial)) {
		if key != node.KeyRealm && key != node.KeyAuthLevel && (key != node.KeyUsername || !tx.Known) {
			values.PutShared(key, initial[key])
		}
	}
}

// completeTransactionEffect fills in the fields of a transaction effect that only the engine knows.
// It returns other effects unchanged.
func (e *executor) completeTransactionEffect(effect any) any {
	switch effect := effect.(type) {
	case node.StartTransaction:
		if e.env.SuspendIDs != nil {
			effect.Seed = []byte(e.env.SuspendIDs.DeriveID(e.env.JourneyID, e.state.Step, e.env.AnswersDigest))
		}
		effect.LoginPage, e.state.MustStore = e.env.LoginPage, true
		return effect
	case node.UpdateTransaction:
		if tx := e.state.Transaction; tx != nil {
			effect.Transaction = tx.Key
		}
		return effect
	}
	return effect
}
