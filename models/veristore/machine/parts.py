"""The replaceable components of the state machine. A mutation test replaces one with a faulty subclass."""

from dataclasses import dataclass

from models.veristore.machine.chunks import Chunks
from models.veristore.machine.clock import LogicalClock
from models.veristore.machine.conditions import Conditions
from models.veristore.machine.etags import Etags
from models.veristore.machine.garbage_collector import GarbageCollector
from models.veristore.machine.kv import KeyValues
from models.veristore.machine.listing import Listing
from models.veristore.machine.metadata import MetadataIndex
from models.veristore.machine.multipart import Multipart
from models.veristore.machine.objects import Objects
from models.veristore.machine.sessions import Sessions
from models.veristore.machine.uploads import Uploads


@dataclass(frozen=True)
class MachineParts:
    """The class of each component."""

    sessions: type[Sessions] = Sessions
    kv: type[KeyValues] = KeyValues
    clock: type[LogicalClock] = LogicalClock
    catalogue: type[MetadataIndex] = MetadataIndex  # object metadata
    conditions: type[Conditions] = Conditions  # If-Match and If-None-Match
    etags: type[Etags] = Etags
    chunks: type[Chunks] = Chunks
    uploads: type[Uploads] = Uploads
    objects: type[Objects] = Objects
    multipart: type[Multipart] = Multipart
    collector: type[GarbageCollector] = GarbageCollector
    listing: type[Listing] = Listing
