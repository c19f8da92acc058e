"""The former name of a module of the exporter."""

from cerberus_host._export.exporters import *  # noqa: F403
from cerberus_host._export.libraries import *  # noqa: F403
