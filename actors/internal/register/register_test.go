package register

import (
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"

	"sojourn/cluster/placement"
	"sojourn/internal/testenv"
)

// history runs one random simulation, then lets it settle without faults, and returns the first violation.
func history(pick func(n int) int, r rules) error {
	w := newSimulation(pick, r)
	for range 400 {
		if w.step(); w.err != nil {
			return w.err
		}
	}
	w.finishWithoutFaults()
	return w.err
}

func seeded(seed uint64) func(n int) int {
	return rand.New(rand.NewPCG(seed, 0)).IntN
}

// TestCommittedRecordsFormOneHistory: the committed records form a single history, despite network faults, exits, false suspicions,
// takeovers and replica set changes. Once the faults stop, the login continues if a quorum survives.
func TestCommittedRecordsFormOneHistory(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		pick := func(n int) int { return rapid.IntRange(0, n-1).Draw(rt, "pick") }
		if err := history(pick, correctRules()); err != nil {
			rt.Fatal(err)
		}
	})
}

// runs is the number of seeded simulations that the correct rules must pass, and within which each mutant must be
// caught.
const runs = 5_000

// TestOneHistoryWithUniformRandomChoices is TestCommittedRecordsFormOneHistory with uniformly random choices, which reach deeper states than rapid's
// choices, which are biased for shrinking.
func TestOneHistoryWithUniformRandomChoices(t *testing.T) {
	testenv.SkipUnlessSlow(t, "explores random faults")
	for seed := range uint64(runs) {
		if err := history(seeded(seed), correctRules()); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

// TestMutants breaks one protocol rule at a time, and checks that the same simulations detect it.
func TestMutants(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	for name, mutate := range map[string]func(*rules){
		"no epoch check in accept": func(r *rules) {
			r.accept = func(s Acceptor, rec *Record) (Acceptor, AcceptResponse) {
				if supersedes(rec, s.Record) {
					s.Record = rec
				}
				return s, AcceptResponse{OK: true, Epoch: rec.Epoch}
			}
		},
		"set changed in one step": func(r *rules) {
			r.change = func(rec *Record, want ReplicaSet) *Record {
				n := BeginChange(rec, want)
				n.PrevReplicas = nil
				return n
			}
		},
		"second change before the first is settled": func(r *rules) {
			r.change = func(rec *Record, want ReplicaSet) *Record {
				n := rec.Next(rec.Epoch)
				n.Replicas, n.PrevReplicas = want, rec.Replicas
				return n
			}
		},
		"settled before the change is committed": func(r *rules) {
			r.settle = func(rec *Record, _ bool) *Record {
				if len(rec.PrevReplicas) == 0 {
					return nil
				}
				return SettleChange(rec)
			}
		},
		"forgotten without a stub": func(r *rules) {
			r.leave = func(s Acceptor, _ *Record) Acceptor { return Acceptor{Promised: s.Promised} }
		},
		"stub before the settled record is committed": func(r *rules) { r.earlyStubs = true },
		"first record found adopted": func(r *rules) {
			r.adopt = func(o Outcome, heard []*Record) *Record {
				if len(heard) == 0 {
					return o.Record
				}
				return heard[0]
			}
		},
		"taken over with counter one": func(r *rules) {
			r.campaign = func(s Acceptor, self placement.MemberID) (Acceptor, Epoch) {
				s.Promised = Epoch{s.Promised.Counter + 1, self}
				return s, s.Promised
			}
		},
		"unknown said though not all could be asked": func(r *rules) {
			r.isNotFound = func(s TakeoverState) bool { return s != Fenced }
		},
		"suspicion for death":                    func(r *rules) { r.suspectedIsExited = true },
		"death learnt while answers are awaited": func(r *rules) { r.lateExitsCount = true },
	} {
		t.Run(name, func(t *testing.T) {
			r := correctRules()
			mutate(&r)
			for seed := range uint64(runs) {
				if err := history(seeded(seed), r); err != nil {
					t.Logf("seed %d: %.100s", seed, err)
					return
				}
			}
			t.Errorf("the mutant was not caught in %d simulations", runs)
		})
	}
}

// TestSecondWriteOfReplicaChangePreservesQuorum: one replica is replaced, and then another exits. The login keeps its quorum only
// because of the second write of the replica set change.
func TestSecondWriteOfReplicaChangePreservesQuorum(t *testing.T) {
	joint := BeginChange(&Record{Epoch: InitialEpoch("a"), Seq: 1, Replicas: ReplicaSet{"a", "b", "c"}, Body: []byte("x")}, ReplicaSet{"a", "b", "d"})
	living := ReplicaSet{"a", "b", "d"} // c has exited
	if !IsQuorum(joint, living.Has, nil) {
		t.Fatal("the change cannot be committed")
	}
	living = ReplicaSet{"a", "d"} // b has exited too
	if IsQuorum(joint, living.Has, nil) {
		t.Error("the joint record still has a quorum, so the second write would be unnecessary")
	}
	if !IsQuorum(SettleChange(joint), living.Has, nil) {
		t.Error("the settled record has no quorum")
	}
}
