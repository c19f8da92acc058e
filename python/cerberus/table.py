"""The former name of a module of the exporter."""

from cerberus_host._export.table import *  # noqa: F403
