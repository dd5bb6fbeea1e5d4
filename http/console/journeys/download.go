package journeys

import (
	"bytes"
	"cmp"
	"encoding/json"
	"mime"
	"strconv"

	"sojourn/actors/tree"
	"sojourn/http/console/ui"
)

const downloadPath = "/journeys/download"

// downloadJourney responds with a journey or its draft as a file that can be imported, by default as YAML. The
// file has no secrets.
func (s screen) downloadJourney(r *ui.Request) error {
	format := cmp.Or(r.Query("format"), "yaml")
	if format != "yaml" && format != "json" {
		return ui.Invalid("", `The format must be "yaml" or "json".`)
	}
	v, err := s.loadView(r, downloadPath)
	if err != nil {
		return err
	}
	encode := s.exportJSON
	if format == "yaml" {
		encode = s.exportYAML
	}
	data, err := encode(v)
	if err != nil {
		return err
	}
	sendFile(r, v.Name+"."+format, "application/"+format, data)
	return nil
}

// sendFile responds with a file for the browser to save.
func sendFile(r *ui.Request, name, contentType string, data []byte) {
	h := r.Raw.Writer.Header()
	h.Set("Content-Type", contentType)
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
	h.Set("Content-Length", strconv.Itoa(len(data)))
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	_, _ = r.Raw.Writer.Write(data) // an error means that the browser has gone
}

func (s screen) exportYAML(v *view) (data []byte, err error) {
	document, err := s.renderYAML(v)
	if err == nil {
		data, err = document.Export()
	}
	if err != nil {
		return nil, ui.Invalid("", "The journey cannot be downloaded as YAML: "+err.Error()+". Correct the journey, or download it as JSON.")
	}
	return data, nil
}

func (s screen) exportJSON(v *view) ([]byte, error) {
	data, err := tree.EncodeExport([]tree.Journey{s.types.OmitJourneySecrets(v.journey)}, tree.ExportMeta{}, s.types)
	if err != nil {
		return nil, err
	}
	var indented bytes.Buffer
	err = json.Indent(&indented, append(data, '\n'), "", "  ")
	return indented.Bytes(), err
}
