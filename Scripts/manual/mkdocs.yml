# Scripts/docs renders the manual with these settings. The navigation comes from the manual's index: see render.py.
site_name: Reeve
docs_dir: ../../Sources/Manual
use_directory_urls: false
strict: true
validation:
  omitted_files: ignore
  anchors: warn
  absolute_links: warn
  unrecognized_links: warn
hooks: [render.py]
theme:
  name: material
  # Otherwise each page would load fonts from Google.
  font: false
  icon: {logo: material/sitemap}
  features: [content.code.copy, navigation.footer, navigation.prune, navigation.tabs, search.highlight, toc.integrate]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Switch to dark colours}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Switch to light colours}
plugins: [search, offline]
extra:
  # render.py writes this script. Without one of this name, the plugin `offline` would load it from unpkg.com.
  polyfills: [search/iframe-worker.js]
markdown_extensions:
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: {permalink: true}
