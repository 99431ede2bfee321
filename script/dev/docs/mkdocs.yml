# For site.sh, which adds the name and the navigation, and runs MkDocs in build/docs.
docs_dir: source
site_dir: ../site
use_directory_urls: false

theme:
  name: material
  # The site loads nothing from elsewhere.
  font: false
  features: [navigation.top, search.highlight]

extra_css: [site.css]

plugins:
  # A search for "max_replay_lag" finds "pg_leader.max_replay_lag".
  - search:
      separator: '[\s\-.,:=()]+'

markdown_extensions:
  - admonition
  - attr_list
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      # The same anchors as where the Markdown is read in a repository.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

nav:
  - Home: README.md
