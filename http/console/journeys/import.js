// The import form refuses a file that is too large before it is uploaded.
if ($('[name=max-bytes]')) {
  const field = $('#field-file')
  field.addEventListener('change', () => {
    field.setCustomValidity(field.files[0]?.size > $('[name=max-bytes]').value ? 'The file is too large. Export fewer journeys at a time.' : '')
    field.reportValidity()
  })
}
