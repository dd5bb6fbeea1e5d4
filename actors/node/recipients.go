package node

import (
	"sojourn/actors/account"
	"sojourn/actors/tree"
)

// SendsTo declares that the node sends codes or links to the value of a profile attribute, which it returns.
// The realm then protects that attribute like the standard one of its channel.
func (c *Config) SendsTo(channel account.Channel, attribute string) string {
	if attribute != "" {
		c.recipients = append(c.recipients, recipient{channel: channel, attribute: attribute})
	}
	return attribute
}

type recipient struct {
	channel   account.Channel
	attribute string
}

// AddRecipients adds the attributes to which a node sends codes or links.
func (r *Registry) AddRecipients(all account.Recipients, raw tree.Config) {
	t, isKnown := r.Type(raw.Type)
	if !isKnown {
		return
	}
	c, _, _ := t.readConfig(raw) // a constructor declares before it validates
	for _, declared := range c.recipients {
		all[declared.attribute] |= declared.channel
	}
}
