"""The former name of a module of the exporter."""

from cerberus_host._export.exporters import *  # noqa: F403
