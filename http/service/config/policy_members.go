package config

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"sojourn/internal/amjson"
	"sojourn/internal/policy"
	"sojourn/internal/realm"
)

// memberList is the subjectValues of one Identity subject.
type memberList struct {
	path []string
	ids  []string
	// isNegated is true below an odd number of NOTs.
	isNegated bool
}

// policyMembers returns the lists of users and groups in a policy.
func policyMembers(d realm.Document) []memberList {
	if !bytes.Contains(d.Body, []byte("subjectValues")) {
		return nil // saves decoding most of a realm's thousands of policies
	}
	return subjectMembers(valueAt(d.Body, "subject"), []string{"subject"}, false)
}

// subjectMembers returns the lists in the subject at path, and in the subjects within it.
func subjectMembers(subject json.RawMessage, path []string, isNegated bool) (lists []memberList) {
	if subject == nil {
		return nil
	}
	var parts []json.RawMessage
	_ = json.Unmarshal(valueAt(subject, "subjects"), &parts) // only AND and OR have them
	for i, part := range parts {
		lists = append(lists, subjectMembers(part, slices.Concat(path, []string{"subjects", strconv.Itoa(i)}), isNegated)...)
	}
	lists = append(lists, subjectMembers(valueAt(subject, "subject"), slices.Concat(path, []string{"subject"}), !isNegated)...)
	ids, _ := amjson.Strings(valueAt(subject, "subjectValues")) // only Identity has them
	return append(lists, memberList{path: slices.Concat(path, []string{"subjectValues"}), ids: ids, isNegated: isNegated})
}

func policyGroups(d realm.Document) (lists []GroupList) {
	for _, members := range policyMembers(d) {
		list := GroupList{Path: members.path}
		var others []string
		var realmDN string
		for _, id := range members.ids {
			if m, ok := policy.ParseMember(id); ok && m.IsGroup && m.Realm.Key() == d.Realm.Key() {
				list.Names = append(list.Names, m.Name)
				realmDN = m.RealmDN
			} else {
				others = append(others, id)
			}
		}
		list.Encode = func(names []string) []string {
			encoded := slices.Clone(others)
			for _, name := range names {
				encoded = append(encoded, realm.GroupID(name, realmDN))
			}
			return encoded
		}
		lists = append(lists, list)
	}
	return lists
}

// PlanNameRelease plans what policies need when a name becomes free for another user or group. newName is that of a
// renamed user, whom all policies follow. After a deletion it is empty, and the name stays only where it restricts. No
// policy can make the plan fail, and its transaction is empty unless one changes.
func (s *Service) PlanNameRelease(ctx context.Context, former policy.Member, newName string) (plan NamePlan, err error) {
	tx := s.newTx()
	documents, err := tx.Documents(ctx, realm.KindPolicy, former.Realm)
	if err != nil {
		return plan, err
	}
	for _, d := range documents {
		for _, list := range policyMembers(d) {
			ids := list.release(d, former, newName)
			if slices.Equal(ids, list.ids) {
				continue
			}
			if d.Body, err = withList(d.Body, list.path, ids); err != nil {
				return plan, err
			}
			if err := tx.Write(ctx, realm.DocumentWrite{Document: d}); err != nil {
				return plan, err
			}
		}
	}
	plan.Committed = func() {}
	if len(tx.writes) > 0 {
		plan.attach(ctx, tx, former.Realm)
	}
	return plan, nil
}

// release returns the IDs of a list in the policy d, as PlanNameRelease leaves them.
func (l memberList) release(d realm.Document, former policy.Member, newName string) []string {
	ids := []string{}
	for _, id := range l.ids {
		switch m, ok := policy.ParseMember(id); {
		case !ok || !m.Is(former):
			ids = append(ids, id)
		case newName != "":
			ids = append(ids, realm.RenameUniversalID(id, newName))
		default:
			if p, err := policy.Decode(d, time.LoadLocation); err == nil && !p.Favors(l.isNegated) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}
