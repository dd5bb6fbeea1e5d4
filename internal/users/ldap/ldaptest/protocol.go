package ldaptest

import (
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"
)

// Listen calls serve for each connection to a new loopback port, and returns the port's address.
func Listen(t testing.TB, serve func(net.Conn)) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	all.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			all.Go(func() {
				defer func() { _ = c.Close() }()
				serve(c)
			})
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		all.Wait()
	})
	return l.Addr().String()
}

// ReplyFunc sends one LDAP message, which consists of an operation and optionally a list of controls.
type ReplyFunc func(parts ...*ber.Packet)

// Serve calls handle with each request's operation (RFC 4511) until the connection closes.
func Serve(c net.Conn, handle func(request *ber.Packet, reply ReplyFunc)) {
	for {
		message, err := ber.ReadPacket(c)
		if err != nil || len(message.Children) < 2 {
			return
		}
		id := message.Children[0]
		handle(message.Children[1], func(parts ...*ber.Packet) {
			_, _ = c.Write(berSequence(append([]*ber.Packet{id}, parts...)...).Bytes())
		})
	}
}

func berConstructed(class ber.Class, tag ber.Tag, children ...*ber.Packet) *ber.Packet {
	p := ber.Encode(class, ber.TypeConstructed, tag, nil, "")
	for _, child := range children {
		p.AppendChild(child)
	}
	return p
}

func berSequence(children ...*ber.Packet) *ber.Packet {
	return berConstructed(ber.ClassUniversal, ber.TagSequence, children...)
}

func berString(s string) *ber.Packet {
	return ber.NewString(ber.ClassUniversal, ber.TypePrimitive, ber.TagOctetString, s, "")
}

func EncodeResult(kind ber.Tag, code uint16, diagnostic string) *ber.Packet {
	p := ber.Encode(ber.ClassApplication, ber.TypeConstructed, kind, nil, "")
	p.AppendChild(ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagEnumerated, int64(code), ""))
	p.AppendChild(berString(""))
	p.AppendChild(berString(diagnostic))
	return p
}

// EncodeEntry returns a search result with the requested attributes of e.
func EncodeEntry(e *ldap.Entry, requested []string) *ber.Packet {
	list := berSequence()
	for _, attribute := range e.Attributes {
		if !containsFold(requested, attribute.Name) && !slices.Contains(requested, "*") {
			continue
		}
		values := berConstructed(ber.ClassUniversal, ber.TagSet)
		for _, value := range attribute.Values {
			values.AppendChild(berString(value))
		}
		list.AppendChild(berSequence(berString(attribute.Name), values))
	}
	return berConstructed(ber.ClassApplication, ldap.ApplicationSearchResultEntry, berString(e.DN), list)
}

// SetValues replaces the values of an attribute. Without values, it removes the attribute.
func SetValues(e *ldap.Entry, name string, values ...string) {
	e.Attributes = slices.DeleteFunc(e.Attributes, func(a *ldap.EntryAttribute) bool { return strings.EqualFold(a.Name, name) })
	if len(values) > 0 {
		e.Attributes = append(e.Attributes, ldap.NewEntryAttribute(name, values))
	}
}

func containsFold(list []string, value string) bool {
	return slices.ContainsFunc(list, func(s string) bool { return strings.EqualFold(s, value) })
}
