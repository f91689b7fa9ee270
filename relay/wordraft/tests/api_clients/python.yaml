# The generator skips responses whose content type it does not know.
content_type_overrides:
  application/x-wordraft-events: application/octet-stream
