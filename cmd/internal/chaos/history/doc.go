// Package history defines the record of all client requests in a chaos run, and checks that record
// against Sojourn's guarantees. The package is pure: the caller supplies all timestamps, and a
// verdict depends only on the history.
//
// Four direct checks apply to sessions:
//
//   - Does every acknowledged session still exist? ([SessionVerdict.Lost])
//   - Is a session invalid after its logout was acknowledged? ([SessionVerdict.ValidAfterLogout])
//   - Was a valid session or a correct password ever rejected? ([SessionVerdict.WronglyRejected])
//   - For how long did no request succeed? ([Summarize])
//
// Independently of these checks, each session's history must be linearizable with respect to a
// four-state model ([SessionVerdict.NotLinearizable]).
//
// [CheckJourneys] checks multi-step logins in the same two ways. It counts the logins that were
// lost, rolled back, duplicated or wrongly rejected. It also checks each login's requests for
// linearizability, with a model in which each step takes effect once
// ([JourneyVerdict.NotLinearizable]). [SummarizeStalls] reports how long clients waited for steps.
//
// [CheckChanges] checks that each administrative change is whole or absent, and the same on all
// members.
package history
