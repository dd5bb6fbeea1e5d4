package login

import (
	"encoding/xml"
	"errors"
	"io"
	"strings"

	"sojourn/actors/chain"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// maxAdvices limits the number of pairs in a composite advice, and the number of values in each
// pair.
const maxAdvices = 16

var errInvalidAdvice = api.BadRequest("The advices are not valid XML of the form " +
	"<Advices><AttributeValuePair><Attribute name=\"…\"/><Value>…</Value></AttributeValuePair></Advices>")

// parseAdvice parses a composite advice, the XML with which a client sets conditions for a login
// (authIndexType=composite_advice). If the advice lists several journeys, any of them that reaches
// the required authentication level may run. If it names a transaction for the user to approve,
// that transaction's journey runs instead. If it names only a realm, the realm's default journey
// runs.
func parseAdvice(s string) (authIndex, error) {
	pairs, err := parseAdviceXML(s)
	if err != nil {
		return authIndex{}, err
	}
	var idx authIndex
	for _, pair := range pairs {
		for _, value := range pair.values {
			if err := idx.addAdvice(pair.name, strings.TrimSpace(value)); err != nil {
				return authIndex{}, err
			}
		}
	}
	if idx.criteria == nil && idx.realm == "" && idx.transactionID == "" {
		return authIndex{}, errInvalidAdvice
	}
	if w := idx.criteria; w != nil && len(w.Trees) == 1 && !w.ByLevel && !idx.hasModule {
		idx.tree, idx.criteria = w.Trees[0], nil
	}
	return idx, nil
}

// addAdvice adds one condition for the login to idx, such as a required journey or authentication
// level. name and value come from a composite advice, PingAM's XML format for such conditions. The
// value may have a realm prefix, as in "/alpha:Login".
func (idx *authIndex) addAdvice(name, value string) error {
	var realmPath string
	if strings.HasPrefix(value, "/") {
		if path, rest, ok := strings.Cut(value, ":"); ok {
			realmPath, value = path, rest
		}
	}
	switch name {
	case "AuthenticateToServiceConditionAdvice", "AuthenticateToTreeConditionAdvice":
		if _, isModule := chain.ModuleOf(value); value == "" || isModule {
			return errInvalidAdvice
		}
		idx.ensureCriteria().Trees = append(idx.ensureCriteria().Trees, value)
	case "AuthSchemeConditionAdvice":
		idx.addModule(value)
	case "AuthenticateToRealmConditionAdvice":
		realmPath = value
	case "AuthLevelConditionAdvice":
		level, err := parseLevel(value)
		if err != nil {
			return err
		}
		if w := idx.ensureCriteria(); !w.ByLevel || w.Level < level {
			w.Level, w.ByLevel = level, true
		}
	case "TransactionConditionAdvice":
		if idx.transactionID != "" && idx.transactionID != value || value == "" {
			return errInvalidAdvice
		}
		idx.transactionID = value
	default:
		return api.BadRequest("Unknown advice " + api.Shorten(name))
	}
	if realmPath == "" {
		return nil
	}
	parsed, err := realm.Parse(realmPath)
	if err != nil || (idx.realm != "" && idx.realm != parsed) {
		return api.InvalidRealm(realmPath)
	}
	idx.realm = parsed
	return nil
}

// advicePair is one AttributeValuePair element of a composite advice.
type advicePair struct {
	name   string
	values []string
}

// parseAdviceXML returns the AttributeValuePair elements of a composite advice. It accepts only the
// format's four elements, the attribute "name" and white space. In particular it rejects DOCTYPE
// declarations, which prevents XML entity attacks (XXE).
func parseAdviceXML(s string) ([]advicePair, error) {
	d := xml.NewDecoder(strings.NewReader(s))
	var (
		pairs []advicePair
		path  []string
		value strings.Builder
	)
	for {
		token, err := d.Token()
		if errors.Is(err, io.EOF) && len(path) == 0 && pairs != nil {
			return pairs, nil
		}
		if err != nil {
			return nil, errInvalidAdvice
		}
		switch t := token.(type) {
		case xml.StartElement:
			path = append(path, t.Name.Local)
			if pairs, err = handleAdviceElement(pairs, path, t); err != nil {
				return nil, err
			}
			value.Reset()
		case xml.EndElement:
			if last := len(pairs) - 1; path[len(path)-1] == "Value" {
				pairs[last].values = append(pairs[last].values, value.String())
				if len(pairs[last].values) > maxAdvices {
					return nil, errInvalidAdvice
				}
			}
			path = path[:len(path)-1]
		case xml.CharData:
			if len(path) == 3 && path[2] == "Value" {
				value.Write(t)
			} else if strings.TrimSpace(string(t)) != "" {
				return nil, errInvalidAdvice
			}
		case xml.Comment, xml.ProcInst, xml.Directive:
			return nil, errInvalidAdvice
		}
	}
}

// handleAdviceElement processes one XML start element of a composite advice (a client's conditions
// for a login) and returns the updated list of pairs. An AttributeValuePair element appends a pair,
// and an Attribute element names the last pair. An element that is not allowed at the given path is
// an error.
func handleAdviceElement(pairs []advicePair, path []string, e xml.StartElement) ([]advicePair, error) {
	if e.Name.Space != "" {
		return nil, errInvalidAdvice
	}
	elementPath := strings.Join(path, "/")
	if elementPath == "Advices/AttributeValuePair/Attribute" {
		if len(e.Attr) != 1 || e.Attr[0].Name.Space != "" || e.Attr[0].Name.Local != "name" || pairs[len(pairs)-1].name != "" {
			return nil, errInvalidAdvice
		}
		pairs[len(pairs)-1].name = e.Attr[0].Value
		return pairs, nil
	}
	if len(e.Attr) > 0 {
		return nil, errInvalidAdvice
	}
	switch elementPath {
	case "Advices":
		if pairs != nil {
			return nil, errInvalidAdvice
		}
		return []advicePair{}, nil
	case "Advices/AttributeValuePair":
		if len(pairs) == maxAdvices {
			return nil, errInvalidAdvice
		}
		return append(pairs, advicePair{}), nil
	case "Advices/AttributeValuePair/Value":
		return pairs, nil
	}
	return nil, errInvalidAdvice
}
