package cts

import (
	"cmp"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// planRealmRules checks that every document of tx goes into a realm that exists, and that the realms
// that tx declares have a parent, and a name and aliases of their own.
func (s *Configuration) planRealmRules(tx record.Transaction, plan *transactionPlan) error {
	if len(tx.Documents) == 0 && len(tx.Attached) == 0 {
		return nil
	}
	writes := slices.Clone(tx.Attached)
	for _, w := range tx.Documents {
		if !w.CheckOnly {
			writes = append(writes, w.DocumentWrite)
		}
	}
	declared := map[realm.Name]realm.DocumentWrite{}
	needed := map[realm.Name]bool{}
	for _, w := range writes {
		switch {
		case w.Kind == realm.KindRealm:
			declared[realm.Name(w.ID)] = w
		case !w.Delete:
			needed[w.Realm] = true
		}
	}
	for name := range needed {
		if w, isDeclared := declared[name]; !isDeclared || closesRealm(w) {
			if err := s.checkRealmOpen(name); err != nil {
				return err
			}
		}
	}
	if len(declared) > 0 && s.enforcesRealms() {
		plan.claim(record.DocumentsPrefix(realm.KindRealm, realm.Root), func() error { return s.checkDeclaredRealms(declared, tx.AllowSharedAliases) })
	}
	return nil
}

// enforcesRealms reports whether the rules of this file apply. Members of release 0.4.0 restore a
// realm's contents before they declare it.
func (s *Configuration) enforcesRealms() bool {
	return s.config.RequireRealms && s.rpc.Supports(placement.FeatureTransactions)
}

// checkRealmOpen returns realm.ErrGone unless the realm accepts new data. The result holds for as long
// as the caller has any lock, because closing a realm waits for all of them.
func (s *Configuration) checkRealmOpen(name realm.Name) error {
	if name == realm.Root || identity.IsPseudoRealm(name) || !s.enforcesRealms() {
		return nil
	}
	d, err := s.readDocument(realm.KindRealm, realm.Root, string(name))
	if errors.Is(err, realm.ErrNoDocument) || err == nil && realm.StateOf(d) == realm.Deleting {
		return realm.ErrGone
	}
	return err
}

// checkDeclaredRealms checks the writes of realm documents against all realms. It rejects only what
// a write adds, because earlier releases may have stored shared aliases.
func (s *Configuration) checkDeclaredRealms(declared map[realm.Name]realm.DocumentWrite, allowSharedAliases bool) error {
	before, err := s.readRealms()
	if err != nil {
		return err
	}
	after := maps.Clone(before)
	for name, w := range declared {
		if after[name] = w.Document; w.Delete {
			delete(after, name)
		}
	}
	all := slices.SortedFunc(maps.Values(after), func(a, b realm.Document) int { return cmp.Compare(a.ID, b.ID) })
	for name, w := range declared {
		stored, exists := before[name]
		switch {
		case w.Delete:
		case closesRealm(w):
			if slices.ContainsFunc(all, func(d realm.Document) bool { return strings.HasPrefix(d.ID, w.ID+"/") }) {
				return realm.ErrConflict
			}
		case realm.StateOf(stored) == realm.Deleting, !exists && !isOpen(after, realm.Name(path.Dir(w.ID))):
			return realm.ErrGone
		case !allowSharedAliases:
			if other := realm.FindSimilarRealm(name, all); other != "" && !exists {
				return realm.Taken("name", w.ID, "the realm "+string(other))
			}
			known := realm.AliasesOf(stored)
			added := slices.DeleteFunc(realm.AliasesOf(w.Document), func(alias string) bool { return slices.Contains(known, alias) })
			if alias, other := realm.FindAliasConflict(name, added, all); other != "" {
				return realm.Taken("alias", alias, "the realm "+string(other))
			}
		}
	}
	return nil
}

func isOpen(realms map[realm.Name]realm.Document, name realm.Name) bool {
	d, exists := realms[name]
	return name == realm.Root || exists && realm.StateOf(d) != realm.Deleting
}

func (s *Configuration) readRealms() (map[realm.Name]realm.Document, error) {
	realms := map[realm.Name]realm.Document{}
	return realms, s.leases.LocalView(func(v state.View) error {
		return v.Scan(record.DocumentsPrefix(realm.KindRealm, realm.Root), nil, func(_, value []byte) (bool, error) {
			d, err := record.DecodeDocument(value)
			realms[realm.Name(d.ID)] = d
			return err == nil, err
		})
	})
}
