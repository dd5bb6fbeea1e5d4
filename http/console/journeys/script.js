// The page of a script: line numbers that follow the source code.
if ($('.script #field-source')) {
  const source = $('#field-source'), numbers = Object.assign(document.createElement('pre'), { ariaHidden: 'true' })
  const frame = Object.assign(document.createElement('div'), { className: 'numbered' })
  const update = () => {
    numbers.textContent = source.value.split('\n').map((_, i) => i + 1).join('\n')
    numbers.scrollTop = source.scrollTop
  }
  source.wrap = 'off'
  source.dir = 'ltr'
  source.replaceWith(frame)
  frame.append(numbers, source)
  if (source.autofocus) source.focus()
  source.addEventListener('input', update)
  source.addEventListener('scroll', () => { numbers.scrollTop = source.scrollTop })
  update()
}
