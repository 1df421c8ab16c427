import OfflineCommands
import Terminal

cleanUpAtSignals()
launch(Etcdutl.self)
