// The preview follows the form. Each version loads in a new, hidden frame, which then replaces the older ones.
// That avoids flicker, and adds no entries to the browser's history.
const previewButton = $('[data-preview]'), previewDelay = 300
let previewTimer, previewCount = 0
const updatePreview = () => {
  const frame = $('.frames iframe').cloneNode()
  frame.removeAttribute('src')
  frame.name = previewButton.formTarget = `preview-${++previewCount}`
  $('.frames').append(frame)
  frame.addEventListener('load', () => { while (frame.previousElementSibling) frame.previousElementSibling.remove() })
  previewButton.form.requestSubmit(previewButton)
}
if (previewButton) {
  previewButton.hidden = true
  previewButton.form.addEventListener('input', () => {
    clearTimeout(previewTimer)
    previewTimer = setTimeout(updatePreview, previewDelay)
  })
  previewButton.form.addEventListener('submit', () => clearTimeout(previewTimer))
  if (previewButton.dataset.preview === 'now') updatePreview()
}

// The color field gets a picker, and shows the server's contrast check while the viewer types.
const colorField = $('#field-accent:enabled')
if (colorField) {
  const picker = Object.assign(document.createElement('input'), { type: 'color', ariaLabel: 'Pick a color' })
  const showInPicker = () => { picker.value = (colorField.value.trim() || colorField.placeholder).replace(/^#(\w)(\w)(\w)$/, '#$1$1$2$2$3$3') }
  const checkContrast = async () => {
    const color = colorField.value
    const response = await fetch(`${colorField.form.dataset.contrast}&color=${encodeURIComponent(color)}`, { redirect: 'manual' }).catch(() => null)
    const text = response?.ok && await response.text()
    if (!text || color !== colorField.value) return
    const isUsable = !text.startsWith('Not usable')
    colorField.ariaInvalid = isUsable ? null : 'true'
    $('#notes-accent').replaceChildren(Object.assign(document.createElement('p'), { className: isUsable ? 'help' : 'bad', textContent: text }))
  }
  $('#notes-accent').ariaLive = 'polite'
  colorField.before(picker)
  showInPicker()
  picker.addEventListener('input', () => { colorField.value = picker.value })
  picker.addEventListener('change', checkContrast)
  colorField.addEventListener('input', () => { showInPicker(); checkContrast() })
}
